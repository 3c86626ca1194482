using System.Text.Json.Nodes;
using GoQueue.Cli.Output;
using GoQueue.Cli.Values;
using GoQueue.Client;

namespace GoQueue.Cli.Transactions;

/// <summary>Transactions as documents and tables. The documents have the names of the REST interface.</summary>
internal static class TransactionResult
{
    public static CommandResult OfMany(IReadOnlyList<OpenTransaction> transactions) =>
        new ResultList<OpenTransaction>(transactions)
            .Column("ID", static one => one.TransactionalId)
            .Column("STATE", static one => Word(one.Stage))
            .RightColumn("AGE", AgeOf)
            .RightColumn("TIMEOUT", static one => DurationText.Format(one.Timeout))
            .Column("CLIENT", Host)
            .NumberColumn("PARTITIONS", static one => one.Partitions.Count)
            .ToResult(ToJson);

    public static CommandResult OfOne(OpenTransaction one)
    {
        ResultTable facts = new ResultTable("TRANSACTION", one.TransactionalId)
            .Add("state", Word(one.Stage))
            .Add("age", AgeOf(one))
            .Add("timeout", DurationText.Format(one.Timeout))
            .Add("client", Host(one))
            .Add("producer", $"{one.ProducerId}/{one.Epoch}")
            .Add("last used", InstantText.Format(one.LastUsed.ToUnixTimeMilliseconds()));
        if (one.Partitions.Count == 0)
        {
            return new CommandResult(ToJson(one), facts);
        }

        ResultTable partitions = new ResultList<TransactionPartitionState>(one.Partitions)
            .Column("TOPIC", static partition => partition.Topic)
            .NumberColumn("PARTITION", static partition => partition.Partition)
            .NumberColumn("LAST-STABLE", static partition => partition.ReadableTo)
            .NumberColumn("BLOCKED", static partition => partition.MessagesBehind)
            .ToTable();
        return new CommandResult(ToJson(one), [facts, partitions]);
    }

    private static JsonObject ToJson(OpenTransaction one) =>
        new()
        {
            ["transactionalId"] = one.TransactionalId,
            ["producerId"] = one.ProducerId,
            ["epoch"] = one.Epoch,
            ["state"] = Word(one.Stage),
            ["ageMs"] = (long)one.Age.TotalMilliseconds,
            ["timeoutMs"] = (long)one.Timeout.TotalMilliseconds,
            ["clientHost"] = one.ClientHost,
            ["lastUsedMs"] = one.LastUsed.ToUnixTimeMilliseconds(),
            ["partitions"] = new JsonArray([
                .. one.Partitions.Select(static partition =>
                    (JsonNode)
                        new JsonObject
                        {
                            ["topic"] = partition.Topic,
                            ["partition"] = partition.Partition,
                            ["readableTo"] = partition.ReadableTo,
                            ["messagesBehind"] = partition.MessagesBehind,
                        }
                ),
            ]),
        };

    private static string AgeOf(OpenTransaction one) =>
        one.Stage == TransactionStage.Empty ? "-" : DurationText.Format(TimeSpan.FromSeconds(Math.Floor(one.Age.TotalSeconds)));

    private static string Host(OpenTransaction one) => one.ClientHost.Length > 0 ? one.ClientHost : "-";

    private static string Word(TransactionStage stage) => stage.ToString().ToLowerInvariant();
}
