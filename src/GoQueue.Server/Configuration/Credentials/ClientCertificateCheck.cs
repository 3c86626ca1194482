namespace GoQueue.Server.Configuration.Credentials;

/// <summary>The result of validating a client certificate during the handshake.</summary>
/// <param name="RejectionReason">The reason for rejection; null if the certificate is valid or not required.</param>
internal sealed record ClientCertificateCheck(string? RejectionReason);
