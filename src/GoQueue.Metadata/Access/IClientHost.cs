namespace GoQueue.Metadata.Access;

/// <summary>The host that a request comes from.</summary>
public interface IClientHost
{
    /// <summary>Whether the text is any notation of the host's IP address.</summary>
    bool HasAddress(string address);
}
