using System.Text.Json.Nodes;
using GoQueue.Cli.Messages;
using GoQueue.Client;

namespace GoQueue.Cli.DeadLetters;

/// <summary>Formats a dead-lettered message as the usual message JSON plus its failure details.</summary>
internal static class DeadLetterJson
{
    public static JsonObject Of(DeadLetter deadLetter)
    {
        JsonObject document = MessageJson.Of(PrintedMessage.Of(deadLetter.Message));
        document["deadLetter"] = new JsonObject
        {
            ["reason"] = deadLetter.Reason,
            ["attempts"] = deadLetter.Attempts,
            ["redrives"] = deadLetter.Redrives,
            ["group"] = deadLetter.Group,
            ["topic"] = deadLetter.Source?.Topic,
            ["partition"] = deadLetter.Source?.Partition,
            ["offset"] = deadLetter.Source is null ? null : deadLetter.SourceOffset,
        };
        return document;
    }
}
