namespace GoQueue.Sqs.Serving;

/// <summary>What a stored message records about its client.</summary>
public interface ISqsSender
{
    /// <summary>Empty if authentication is off.</summary>
    string User { get; }

    /// <summary>The client's network address, which names it as a consumer.</summary>
    string Address { get; }

    /// <summary>The X-Amzn-Trace-Id header of the request, or null.</summary>
    string? TraceHeader { get; }

    /// <summary>Returns the proof that this user has sent a body; null if authentication is off.</summary>
    string? ProveSender(ReadOnlySpan<byte> body);
}
