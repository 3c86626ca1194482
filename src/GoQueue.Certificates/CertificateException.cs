namespace GoQueue.Certificates;

/// <summary>A certificate, key or CA is unusable. The message states the file, the cause and the recommended action.</summary>
public sealed class CertificateException(string message, Exception? cause = null) : Exception(message, cause);
