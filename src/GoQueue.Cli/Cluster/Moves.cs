using System.Globalization;
using System.Text.Json;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Texts;
using GoQueue.Cli.Values;
using GoQueue.Client;
using GoQueue.Contracts.Json;
using GoQueue.Contracts.V1;

namespace GoQueue.Cli.Cluster;

/// <summary>Parses replica moves and waits for reassignments to complete.</summary>
internal static class Moves
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// Parses a move such as <c>orders:0=n1,n2,n3</c>: a partition and its target nodes, with the preferred leader first.
    /// </summary>
    /// <exception cref="CommandFailure">The text is not a valid move.</exception>
    public static ReplicaMove Parse(string text)
    {
        int equals = text.IndexOf('=', StringComparison.Ordinal);
        int colon = equals < 0 ? -1 : text.LastIndexOf(':', equals);
        if (
            colon < 1
            || !int.TryParse(text.AsSpan(colon + 1, equals - colon - 1), NumberStyles.None, CultureInfo.InvariantCulture, out int partition)
        )
        {
            throw CommandFailure.Usage($"'{text}' (--move) is not TOPIC:PARTITION=NODE,NODE,...", "for example --move orders:0=n1,n2,n3");
        }

        ReplicaMove move = new() { Topic = text[..colon], Partition = partition };
        move.To.AddRange(text[(equals + 1)..].Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries));
        return move.To.Count > 0
            ? move
            : throw CommandFailure.Usage($"'{text}' (--move) does not specify a node", "for example --move orders:0=n1,n2,n3");
    }

    /// <summary>A plan as <c>reassign plan -o json</c> prints it.</summary>
    /// <exception cref="CommandFailure">The file is not a valid plan.</exception>
    public static async Task<IEnumerable<ReplicaMove>> ReadPlanAsync(Session session, string path)
    {
        ReadOnlyMemory<byte> text = await InputFiles.ReadTextAsync(path, session.Streams.Input, session.Cancel);
        try
        {
            return MessageJson.Read<PlanReassignmentResponse>(text.ToArray()).Moves;
        }
        catch (JsonException e)
        {
            throw CommandFailure.Usage(
                $"{path} is not a valid plan: {e.Message}",
                "create one with `goqueue cluster reassign plan -o json > plan.json`"
            );
        }
    }

    /// <summary>Reports progress until the reassignment completes.</summary>
    public static async Task<Reassignment> WaitAsync(Session session, GoQueueClusterAdmin cluster, Reassignment now)
    {
        (int Done, long Left) said = (-1, 0);
        while (now.Moving.Count > 0)
        {
            bool isNews = now.Done != said.Done || Math.Abs(said.Left - now.BytesLeft) > said.Left / 10; // changed by more than 10%
            if (isNews)
            {
                said = (now.Done, now.BytesLeft);
                session.Notices.Info(
                    string.Create(CultureInfo.InvariantCulture, $"{now.Done} of {now.Total} partitions reassigned{Left(now)}")
                );
            }

            await Task.Delay(PollInterval, session.Environment.Time, session.Cancel);
            int total = now.Total;
            now = (await cluster.GetReassignmentAsync(session.Cancel)).Reassignment;
            if (now.Total == 0)
            {
                (now.Total, now.Done) = (total, total); // the cluster resets its counters when the last move ends
            }
        }

        return now;
    }

    private static string Left(Reassignment now)
    {
        string time = now.HasSecondsLeft ? $", about {DurationText.Format(TimeSpan.FromSeconds(now.SecondsLeft))}" : string.Empty;
        return now.HasBytesLeft ? $", {ByteSizeText.Approximate(now.BytesLeft)} remaining{time}" : string.Empty;
    }
}
