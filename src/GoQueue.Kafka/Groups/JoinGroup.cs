using GoQueue.Kafka.Protocol;

namespace GoQueue.Kafka.Groups;

internal sealed partial class JoinGroupRequest
{
    /// <summary>Returns the subscription of the first offered protocol, or null if it cannot be parsed.</summary>
    public Subscription? ReadSubscription() =>
        ProtocolType == Subscription.ProtocolType && Offers.Length > 0 ? Subscription.Read(Offers[0].Metadata) : null;

    /// <param name="generation">The group epoch; -1 on error.</param>
    public void Write(ResponseWriter to, KafkaError error, int generation, string member) =>
        new JoinGroupResponse
        {
            Error = error,
            Generation = generation,
            ProtocolType = ProtocolType,
            Protocol = Offers.Length > 0 ? Offers[0].Name : string.Empty,
            IsAssigned = true,
            MemberId = member,
        }.Write(to);
}
