using System.Text.Json.Nodes;
using GoQueue.Cli.Messages;
using GoQueue.Client;

namespace GoQueue.Cli.DeadLetters;

/// <summary>Formats a dead-lettered message as the usual message JSON plus its failure details.</summary>
internal static class DeadLetterJson
{
    public static JsonObject Of(DeadLetter letter)
    {
        JsonObject document = MessageJson.Of(PrintedMessage.Of(letter.Message));
        document["deadLetter"] = new JsonObject
        {
            ["reason"] = letter.Reason,
            ["attempts"] = letter.Attempts,
            ["redrives"] = letter.Redrives,
            ["group"] = letter.Group,
            ["topic"] = letter.Source?.Topic,
            ["partition"] = letter.Source?.Partition,
            ["offset"] = letter.Source is null ? null : letter.SourceOffset,
        };
        return document;
    }
}
