namespace GoQueue.Server.Configuration.Credentials;

/// <summary>What was found out about a client's certificate when its connection began.</summary>
/// <param name="Flaw">Why it is not accepted; null when it is, or when there need not be one.</param>
internal sealed record ClientCertificateCheck(string? Flaw);
