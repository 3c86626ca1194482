using System.CommandLine;
using System.Globalization;
using System.Text;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Texts;
using GoQueue.Core;

namespace GoQueue.Cli.Schemas;

/// <summary>A schema in a file, and the subject that it is for.</summary>
internal sealed class SchemaInput
{
    private readonly Argument<string> subject = SubjectArgument();
    private readonly Argument<string> file = new("file") { Description = "Schema file; - for standard input." };
    private readonly Option<SchemaType?> type = OptionOf.Choice<SchemaType>(
        "--type",
        [],
        "Schema type. Default: inferred from the file extension (.avsc, .json or .proto).",
        ("avro", SchemaType.Avro),
        ("json", SchemaType.Json),
        ("protobuf", SchemaType.Protobuf)
    );
    private readonly Option<string[]> references = OptionOf.Texts(
        "--reference",
        [],
        "Schema reference. NAME is the name by which this schema refers to the other one.",
        "NAME=SUBJECT@VERSION"
    );

    public static Argument<string> SubjectArgument() => new("subject") { Description = "Subject name, such as orders-value." };

    public Command AddTo(Command command)
    {
        command.Arguments.Add(subject);
        command.Arguments.Add(file);
        command.Options.Add(type);
        command.Options.Add(references);
        return command;
    }

    public string Subject(Session session) => session.Get(subject);

    /// <exception cref="CommandFailure">The schema type is neither given nor inferable.</exception>
    public SchemaType Type(Session session) =>
        session.Get(type)
        ?? Path.GetExtension(session.Get(file)).ToLowerInvariant() switch
        {
            ".avsc" or ".avro" => SchemaType.Avro,
            ".json" => SchemaType.Json,
            ".proto" => SchemaType.Protobuf,
            _ => throw CommandFailure.Usage("cannot infer the schema type from the file name", "add --type avro, json or protobuf"),
        };

    /// <summary>Reads the schema text, detecting its encoding.</summary>
    public async Task<string> ReadAsync(Session session) =>
        Encoding.UTF8.GetString((await InputFiles.ReadTextAsync(session.Get(file), session.Streams.Input, session.Cancel)).Span);

    /// <exception cref="CommandFailure">A reference is malformed.</exception>
    public IReadOnlyList<SchemaReference> References(Session session) =>
        [
            .. session
                .Get(references)!
                .Select(static text =>
                {
                    int version = 0;
                    int at = text.LastIndexOf('@');
                    int equals = at < 0 ? -1 : text.LastIndexOf('=', at);
                    return
                        equals > 0
                        && int.TryParse(text[(at + 1)..], NumberStyles.None, CultureInfo.InvariantCulture, out version)
                        && version > 0
                        ? new SchemaReference(text[..equals], text[(equals + 1)..at], version)
                        : throw CommandFailure.Usage(
                            $"'{text}' (--reference) is not NAME=SUBJECT@VERSION",
                            "for example money.json=money@1"
                        );
                }),
        ];
}
