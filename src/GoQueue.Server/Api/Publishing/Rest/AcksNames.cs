using GoQueue.Broker.Operations;

namespace GoQueue.Server.Api.Publishing.Rest;

/// <summary>Converts acks levels to and from their query parameter values.</summary>
internal static class AcksNames
{
    public static string Of(Acks acks) =>
        acks switch
        {
            Acks.None => "none",
            Acks.Leader => "leader",
            _ => "all",
        };

    public static bool TryParse(string? name, out Acks acks)
    {
        acks = name switch
        {
            "none" => Acks.None,
            "leader" => Acks.Leader,
            _ => Acks.All,
        };
        return name is null or "none" or "leader" or "all";
    }
}
