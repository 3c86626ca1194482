namespace GoQueue.Client;

/// <summary>The files for TLS connections, read when the client is created. All are optional.</summary>
public sealed record TlsFiles
{
    /// <summary>A PEM file with the CA certificates that verify the nodes, instead of the system's trusted CAs.</summary>
    public string? Authority { get; init; }

    /// <summary>The client certificate for mutual TLS (mTLS): a PEM file with its intermediates, or a PFX file.</summary>
    public string? Certificate { get; init; }

    /// <summary>A PEM file with the private key, if the key is not in the certificate file.</summary>
    public string? Key { get; init; }

    /// <summary>A file whose first line is the password of the key or of the PFX file.</summary>
    public string? Password { get; init; }
}
