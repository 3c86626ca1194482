using System.Buffers;
using System.Globalization;
using System.Text;

namespace GoQueue.Sqs.Wire;

/// <summary>Writes a response of the Query protocol.</summary>
internal sealed class XmlResponseWriter : ResponseWriter
{
    private const string Namespace = "http://queue.amazonaws.com/doc/2012-11-05/";
    private const string StsNamespace = "https://sts.amazonaws.com/doc/2011-06-15/";

    private static readonly SearchValues<byte> Escaped = SearchValues.Create("<>&\"\r"u8);

    private readonly IBufferWriter<byte> to;
    private readonly string root;
    private readonly string? result;
    private readonly Stack<string> itemNames = [];

    /// <summary>The start tag of the result is deferred, because AWS writes an empty result as one tag.</summary>
    private bool isResultPending;

    /// <param name="operation">The name of the operation.</param>
    /// <param name="hasResult">Whether the operation returns anything.</param>
    public XmlResponseWriter(IBufferWriter<byte> to, string operation, bool hasResult)
    {
        this.to = to;
        root = $"{operation}Response";
        result = hasResult ? $"{operation}Result" : null;
        Markup($"<?xml version=\"1.0\"?><{root} xmlns=\"{(operation == AwsServices.GetCallerIdentity ? StsNamespace : Namespace)}\">");
        isResultPending = hasResult;
    }

    public static void WriteError(IBufferWriter<byte> to, SqsErrorCode code, string message, string requestId)
    {
        if (code == SqsErrorCode.UnknownOperation)
        {
            to.Write("<UnknownOperationException/>"u8);
            return;
        }

        using XmlResponseWriter error = new(to, "Error", hasResult: false);
        error.Markup("<Error>");
        error.Write("Type", code.Fault);
        error.Write("Code", code.Code);
        error.Write("Message", code == SqsErrorCode.QueueDoesNotExist ? $"{message.TrimEnd('.')} for this wsdl version." : message);
        error.Markup("<Detail/></Error>");
        error.Write("RequestId", requestId);
        error.Markup("</ErrorResponse>");
    }

    public override void Write(string name, ReadOnlySpan<byte> utf8)
    {
        Markup($"<{name}>");
        ReadOnlySpan<byte> rest = XmlText.IsValid(utf8) ? utf8 : WithoutForbidden(utf8);
        for (int at; (at = rest.IndexOfAny(Escaped)) >= 0; rest = rest[(at + 1)..])
        {
            to.Write(rest[..at]);
            to.Write(
                rest[at] switch
                {
                    (byte)'<' => "&lt;"u8,
                    (byte)'>' => "&gt;"u8,
                    (byte)'&' => "&amp;"u8,
                    (byte)'"' => "&quot;"u8,
                    _ => "&#xD;"u8, // a parser would turn a literal carriage return into a line feed
                }
            );
        }

        to.Write(rest);
        Markup($"</{name}>");
    }

    public override void WriteNumber(string name, long number) => Write(name, number.ToString(CultureInfo.InvariantCulture));

    public override void WriteBoolean(string name, bool value) => Write(name, value ? "true" : "false");

    public override void BeginList(string name, string itemName) => itemNames.Push(itemName);

    public override void WriteItem(string text) => Write(itemNames.Peek(), text);

    public override void BeginItem() => Markup($"<{itemNames.Peek()}>");

    public override void EndItem() => Markup($"</{itemNames.Peek()}>");

    public override void EndList() => itemNames.Pop();

    public override void BeginMap(string name, string itemName) => itemNames.Push(itemName);

    public override void BeginEntry(string key)
    {
        BeginItem();
        Write("Name", key);
        Markup("<Value>");
    }

    public override void EndEntry()
    {
        Markup("</Value>");
        EndItem();
    }

    public override void EndMap() => itemNames.Pop();

    public override void Complete(string requestId)
    {
        string end = isResultPending ? $"<{result}/>" : $"</{result}>";
        isResultPending = false;
        Markup(result is null ? "<ResponseMetadata>" : $"{end}<ResponseMetadata>");
        Write("RequestId", requestId);
        Markup($"</ResponseMetadata></{root}>");
    }

    protected override void WriteEntry(string keyName, string key, string value)
    {
        BeginItem();
        Write(keyName, key);
        Write("Value", value);
        EndItem();
    }

    /// <summary>Stored text is always valid, but an error message can quote any input.</summary>
    private static byte[] WithoutForbidden(ReadOnlySpan<byte> utf8) =>
        Encoding.UTF8.GetBytes([
            .. Encoding.UTF8.GetString(utf8).Select(static c => c is (< ' ' and not ('\t' or '\n' or '\r')) or > '\uFFFD' ? '\uFFFD' : c),
        ]);

    private void Markup(string text)
    {
        Encoding.UTF8.GetBytes(isResultPending ? $"<{result}>{text}" : text, to);
        isResultPending = false;
    }
}
