using System.Globalization;
using System.Text.Json.Nodes;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Output;
using GoQueue.Cli.Values;
using GoQueue.Client;
using GoQueue.Core.Records;

namespace GoQueue.Cli.Produce;

/// <summary><c>goqueue produce --delay</c> and <c>--deliver-at</c>: publishes delayed messages.</summary>
internal sealed class DelayedSending(
    Session session,
    GoQueueClient client,
    string topic,
    DateTimeOffset? at,
    TimeSpan after,
    string? scheduleKey
)
{
    /// <summary>The maximum number of messages per request.</summary>
    private const int MaxMessages = 500;
    private const int MaxBytes = 512 << 10;

    /// <param name="template">The properties shared by all messages.</param>
    /// <param name="priority">Overrides the priority of every message, unless null.</param>
    /// <param name="withId">Assigns a message ID based on the message's number.</param>
    /// <param name="messages">The messages, in order.</param>
    public async Task<ExitCode> RunAsync(
        ProducerMessage template,
        PriorityLane? priority,
        Func<ProducerMessage, long, Task<ProducerMessage>> withId,
        IAsyncEnumerable<OutgoingMessage> messages
    )
    {
        List<ProducerMessage> next = [];
        List<DelayedReport> reports = [];
        long bytes = 0;
        long number = 0;
        try
        {
            await foreach (OutgoingMessage message in messages)
            {
                // The source reuses its memory for the next message.
                next.Add(
                    await withId(message.Onto(template, priority) with { Key = Copy(message.Key), Value = Copy(message.Value) }, number++)
                );
                bytes += (message.Key?.Length ?? 0) + (message.Value?.Length ?? 0);
                if (next.Count == MaxMessages || bytes >= MaxBytes)
                {
                    await SendAsync();
                }
            }

            await SendAsync();
        }
        catch (GoQueueException refused) when (reports.Count > 0)
        {
            CommandFailure translated = FailureTranslation.OfServer(refused, session.Server);
            throw new CommandFailure(
                ExitCode.PartlyDone,
                $"failed after {reports.Count} messages were accepted: {translated.Message}",
                translated.Next,
                refused
            );
        }

        string time = at is { } instant
            ? $"at {InstantText.Format(instant.ToUnixTimeMilliseconds())}"
            : $"after {DurationText.Format(after)}";
        session.Notices.Info(
            string.Create(
                CultureInfo.InvariantCulture,
                $"{reports.Count} {(reports.Count == 1 ? "message" : "messages")} will be delivered {time}"
            )
        );
        if (template.MessageId is { } id)
        {
            session.Notices.Info($"message id: {id}");
        }

        int repeated = reports.Count(static report => report.IsDuplicate);
        if (repeated > 0)
        {
            session.Notices.Info(
                $"{(reports.Count == 1 ? "it was" : repeated == 1 ? "1 of them was" : $"{repeated} of them were")} already scheduled and "
                    + $"{(repeated == 1 ? "keeps its original" : "keep their original")} delivery time"
            );
        }

        if (session.Format != OutputFormat.Table)
        {
            JsonArray places =
            [
                .. reports.Select(static report =>
                    (JsonNode)
                        new JsonObject
                        {
                            ["partition"] = report.Partition,
                            ["offset"] = report.Offset,
                            ["messageId"] = report.MessageId,
                        }
                ),
            ];
            session.Results.Write(
                new CommandResult(
                    new JsonObject
                    {
                        ["topic"] = topic,
                        ["delivered"] = time,
                        ["messages"] = places,
                    }
                )
            );
        }

        return ExitCode.Ok;

        async Task SendAsync()
        {
            if (scheduleKey is not null && next.Count + reports.Count > 1)
            {
                throw CommandFailure.Usage(
                    "--schedule-key requires exactly one message",
                    "send the other messages without --schedule-key, or with their own keys"
                );
            }

            if (next.Count > 0)
            {
                reports.AddRange(
                    (scheduleKey, at) switch
                    {
                        ({ } key, { } deliverAt) => [await client.Delayed.ReplaceAsync(topic, key, next[0], deliverAt, session.Cancel)],
                        ({ } key, null) => [await client.Delayed.ReplaceAsync(topic, key, next[0], after, session.Cancel)],
                        (null, { } deliverAt) => await client.Delayed.PublishAsync(topic, next, deliverAt, session.Cancel),
                        _ => await client.Delayed.PublishAsync(topic, next, after, session.Cancel),
                    }
                );
                next.Clear();
                bytes = 0;
            }
        }
    }

    private static ReadOnlyMemory<byte>? Copy(ReadOnlyMemory<byte>? bytes) =>
        bytes is { } there ? there.ToArray().AsMemory() : default(ReadOnlyMemory<byte>?);
}
