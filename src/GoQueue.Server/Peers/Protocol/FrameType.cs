namespace GoQueue.Server.Peers.Protocol;

/// <summary>The type of a frame. The values are part of the peer protocol (docs/internals/protocols/peer-protocol.md).</summary>
internal enum FrameType : byte
{
    None = 0,

    /// <summary>Shows that the sender is alive. No payload.</summary>
    KeepAlive = 1,

    /// <summary>A one-way message.</summary>
    Message = 2,

    /// <summary>A call. Its reply or error has the same correlation ID.</summary>
    Request = 3,

    Reply = 4,

    /// <summary>An error reply. Payload: the error code (int32) and a UTF-8 message.</summary>
    Refusal = 5,
}
