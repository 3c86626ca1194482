using System.Runtime.CompilerServices;
using System.Text.Json;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Texts;
using GoQueue.Core.Text;

namespace GoQueue.Cli.Produce;

/// <summary>Messages as JSON, one a line, in the form that <c>consume -o json</c> prints.</summary>
internal sealed class JsonLines(InputFiles files, TimeProvider time) : MessageSource
{
    private static readonly JsonDocumentOptions Lenient = new() { AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip };

    public override bool IsRepeatable => files.AreRepeatable;

    public override async IAsyncEnumerable<OutgoingMessage> ReadAsync([EnumeratorCancellation] CancellationToken cancel)
    {
        await foreach (InputLine line in files.ReadLinesAsync(cancel))
        {
            if (line.Bytes.Span.Trim(" \t"u8).IsEmpty)
            {
                continue;
            }

            using JsonDocument document = Parse(line);
            OutgoingMessage message = JsonMessage.Read(document.RootElement, line, time.GetUtcNow());
            if (message.Timestamp?.ToUnixTimeMilliseconds() is { } millis && TimeParser.CheckMillis(millis) is { } problem)
            {
                throw CommandFailure.Refused(
                    $"{line} is not a valid message: timestamp {millis} {problem}",
                    "correct or omit the timestamp"
                );
            }

            yield return message with
            {
                Headers = CopiedHeaders.WithoutUniqueness(message.Headers ?? []),
            };
        }
    }

    private static JsonDocument Parse(InputLine line)
    {
        try
        {
            return JsonDocument.Parse(line.Bytes, Lenient);
        }
        catch (JsonException wrong)
        {
            throw CommandFailure.Refused(
                $"{line} is not valid JSON: {wrong.Message.Split(" LineNumber:")[0].TrimEnd('.')}",
                "put each message on its own line, as `jq -c .` does (`jq -c '.[]'` for an array); to send plain lines, omit --input json",
                wrong
            );
        }
    }
}
