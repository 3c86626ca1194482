namespace GoQueue.Kafka.Protocol;

/// <summary>A message or nested struct generated from <c>Schema/</c>. It reads and writes its fields in the peer's API version.</summary>
internal interface IMessage<TSelf>
    where TSelf : IMessage<TSelf>
{
    static abstract TSelf Read(ref BodyReader from);

    void Write(ResponseWriter to);
}
