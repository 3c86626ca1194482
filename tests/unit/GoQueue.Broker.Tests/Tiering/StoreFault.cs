namespace GoQueue.Broker.Tests.Tiering;

internal enum StoreFault
{
    None,
    Down,

    /// <summary>Reads do not complete until they are cancelled.</summary>
    Hanging,

    /// <summary>Every read has a wrong bit.</summary>
    WrongBytes,

    /// <summary>Footers are intact, but the first batch has a wrong offset, which its own checksum does not cover.</summary>
    WrongData,

    /// <summary>A put takes effect but reports a failure.</summary>
    LostPutResponse,

    /// <summary>A put succeeds and stores nothing.</summary>
    DroppedPuts,
}
