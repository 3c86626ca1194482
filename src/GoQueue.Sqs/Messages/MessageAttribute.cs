using System.Buffers;
using System.Globalization;
using System.Text;
using GoQueue.Core.Fields;
using GoQueue.Sqs.Wire;

namespace GoQueue.Sqs.Messages;

/// <summary>A message attribute or a message system attribute.</summary>
/// <param name="Type">String, Number or Binary, optionally followed by a period and a label.</param>
/// <param name="Value">UTF-8, unless the type is Binary.</param>
internal sealed record MessageAttribute(string Name, string Type, byte[] Value)
{
    public const string StringType = "String";
    public const string BinaryType = "Binary";
    public const int MaxNameLength = 256;

    private const int MaxCount = 10;

    public bool IsBinary => Type.StartsWith(BinaryType, StringComparison.Ordinal);

    public bool IsNumber => Type.StartsWith("Number", StringComparison.Ordinal) && !IsArray;

    /// <summary>Whether the value is a JSON array. The type Number.Array can also label a single number.</summary>
    public bool IsArray => Type is "String.Array" or "Number.Array" && Value.AsSpan().TrimStart(" \t\r\n"u8) is [(byte)'[' or 0xEF, ..];

    /// <summary>SNS accepts the names of the broker's headers. A dead letter stores such an attribute under another name.</summary>
    public string HeaderName => Name.StartsWith(SqsHeaders.Reserved, StringComparison.Ordinal) ? $"sns-{Name}" : Name;

    public string InvalidType =>
        $"The message attribute '{Name}' has an invalid message attribute type, the set of supported type prefixes is Binary, Number, and String.";

    /// <summary>What the attribute adds to the size of its message.</summary>
    public int Size => Encoding.UTF8.GetByteCount(Name) + Encoding.UTF8.GetByteCount(Type) + Value.Length;

    public static MessageAttribute[] Read(Parameters message, string parameter) =>
        [.. message.StructureMap(parameter).Select(static entry => Read(entry.Key, entry.Value))];

    public static void Validate(MessageAttribute[] attributes)
    {
        if (attributes.Length > MaxCount)
        {
            throw SqsException.Invalid($"Number of message attributes [{attributes.Length}] exceeds the allowed maximum [{MaxCount}].");
        }

        foreach (MessageAttribute attribute in attributes)
        {
            attribute.ValidateName();
            attribute.ValidateValue();
        }
    }

    public static bool IsType(string type) =>
        type.Length <= MaxNameLength
        && type.Split('.', 2)[0] is StringType or "Number" or BinaryType
        && !type.Any(char.IsControl)
        && XmlText.IsValid(type);

    /// <summary>Returns the digest that the SDKs verify; null without attributes.</summary>
    public static string? DigestOf(IReadOnlyCollection<MessageAttribute> attributes)
    {
        if (attributes.Count == 0)
        {
            return null;
        }

        ArrayBufferWriter<byte> encoded = new();
        foreach (MessageAttribute attribute in attributes.OrderBy(static one => one.Name, StringComparer.Ordinal))
        {
            encoded.WriteBlob(Encoding.UTF8.GetBytes(attribute.Name));
            encoded.WriteBlob(Encoding.UTF8.GetBytes(attribute.Type));
            encoded.WriteByte(attribute.IsBinary ? (byte)2 : (byte)1);
            encoded.WriteBlob(attribute.Value);
        }

        return Digests.Md5(encoded.WrittenSpan);
    }

    /// <summary>SQS allows 38 significant digits and a magnitude of at most 10^126.</summary>
    public static bool IsValidNumber(ReadOnlySpan<byte> text)
    {
        ReadOnlySpan<byte> digits = (text.IndexOfAny("eE"u8) is >= 0 and int end ? text[..end] : text).Trim(" +-.0"u8);
        return double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out double number)
            && Math.Abs(number) <= 1e126
            && digits.Length - digits.Count((byte)'.') <= 38;
    }

    private static MessageAttribute Read(string name, Parameters fields)
    {
        string type = fields.Text("DataType") ?? string.Empty;
        bool isBinary = type.StartsWith(BinaryType, StringComparison.Ordinal);
        if (fields.Texts("StringListValues").Count + fields.Texts("BinaryListValues").Count > 0)
        {
            throw new SqsException(SqsErrorCode.UnsupportedOperation, "Message attribute list values are not supported.");
        }

        byte[] value = isBinary ? fields.Binary("BinaryValue") : fields.Utf8("StringValue");
        return value.Length > 0 && fields.Text(isBinary ? "StringValue" : "BinaryValue") is { Length: > 0 }
            ? throw SqsException.Invalid($"Message (user) attribute '{SqsException.Quote(name)}' must not contain more than one value.")
            : new MessageAttribute(name, type, value);
    }

    private void ValidateName()
    {
        string? problem =
            Name.Length is 0 or > MaxNameLength ? $"Attribute names must have 1 to {MaxNameLength} characters."
            : !Name.All(static c => char.IsLetterOrDigit(c) || c is '_' or '-' or '.')
                ? "Attribute name can contain A-Z, a-z, 0-9, underscore (_), hyphen (-), and period (.) characters."
            : Name[0] == '.' || Name[^1] == '.' || Name.Contains("..", StringComparison.Ordinal)
                ? "Attribute names cannot start or end with a period, or have periods in succession."
            : Name.StartsWith("aws.", StringComparison.OrdinalIgnoreCase)
            || Name.StartsWith("amazon.", StringComparison.OrdinalIgnoreCase)
            || Name.StartsWith(SqsHeaders.Reserved, StringComparison.Ordinal)
                ? $"The prefixes AWS., Amazon. and {SqsHeaders.Reserved} are reserved."
            : null;
        if (problem is not null)
        {
            throw SqsException.Invalid($"The message attribute name '{SqsException.Quote(Name)}' is invalid. {problem}");
        }
    }

    public void ValidateValue()
    {
        string? problem =
            !IsType(Type) ? InvalidType
            : Value.Length == 0 ? $"Message (user) attribute '{Name}' must contain a non-empty value of type '{Type}'."
            : !IsBinary && !XmlText.IsValid(Value)
                ? $"Message (user) attribute '{Name}' contains invalid characters. The allowed characters are {XmlText.Allowed}."
            : IsNumber && !IsValidNumber(Value) ? $"Can't cast the value of message (user) attribute '{Name}' to a number."
            : null;
        if (problem is not null)
        {
            throw SqsException.Invalid(problem);
        }
    }
}
