namespace GoQueue.Kafka.Protocol;

/// <summary>Ends a response that exceeds its limit. The protocol has no error code for this, so the connection closes.</summary>
internal sealed class ResponseTooLargeException() : IOException($"the response exceeds the limit of {ResponseWriter.MaxBytes} bytes");
