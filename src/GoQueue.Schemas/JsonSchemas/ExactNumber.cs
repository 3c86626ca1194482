using System.Numerics;
using System.Text;

namespace GoQueue.Schemas.JsonSchemas;

/// <summary>A JSON number of any size and precision. Operations work on its decimal digits, so nothing is rounded.</summary>
internal readonly ref struct ExactNumber
{
    /// <summary>Larger exponents are clamped to this value, so that arithmetic on exponents cannot overflow.</summary>
    private const long MaxExponent = 100_000_000_000_000_000;

    /// <param name="significand">Decimal digits without leading zeros, trailing zeros or a decimal point.</param>
    public ExactNumber(int sign, ReadOnlySpan<byte> significand, long power)
    {
        Sign = sign;
        Digits = significand;
        Exponent = power;
        Precision = significand.Length;
    }

    /// <param name="text">A valid JSON number.</param>
    public ExactNumber(ReadOnlySpan<byte> text)
    {
        int mark = text.IndexOfAny((byte)'e', (byte)'E');
        ReadOnlySpan<byte> mantissa = mark < 0 ? text : text[..mark];
        int first = mantissa.IndexOfAnyExcept((byte)'-', (byte)'0', (byte)'.');
        if (first < 0)
        {
            return;
        }

        int last = mantissa.LastIndexOfAnyExcept((byte)'0', (byte)'.');
        int point = mantissa.IndexOf((byte)'.') is >= 0 and var found ? found : mantissa.Length;
        Digits = mantissa[first..(last + 1)];
        Exponent = (mark < 0 ? 0 : ParseExponent(text[(mark + 1)..])) + point - last - (last < point ? 1 : 0);
        Precision = Digits.Length - (first < point && point < last ? 1 : 0);
        Sign = text[0] == '-' ? -1 : 1;
    }

    /// <summary>From the first to the last non-zero digit. May contain the decimal point.</summary>
    public ReadOnlySpan<byte> Digits { get; }

    /// <summary>The power of ten of the last non-zero digit.</summary>
    public long Exponent { get; }

    public int Sign { get; }

    /// <summary>The number of significant digits.</summary>
    public int Precision { get; }

    public bool IsInteger => Exponent >= 0;

    public int CompareTo(ExactNumber other) => Sign != other.Sign ? Sign.CompareTo(other.Sign) : Sign * CompareMagnitude(other);

    /// <summary>The number of steps that <see cref="IsMultipleOf"/> should be charged.</summary>
    public long DivisionCost(ExactNumber unit) => (Precision + (5L * unit.Precision)) * unit.Precision / 32;

    /// <param name="unit">Greater than zero.</param>
    public bool IsMultipleOf(ExactNumber unit) =>
        Sign == 0 || (Exponent >= unit.Exponent && (unit.Precision <= 18 ? IsDivisible<ulong>(unit) : IsDivisible<BigInteger>(unit)));

    /// <summary>Returns the same text for all notations of a number.</summary>
    public override string ToString() => $"{(Sign < 0 ? "-" : "")}0{Encoding.ASCII.GetString(Digits).Replace(".", "")}e{Exponent}";

    private static long ParseExponent(ReadOnlySpan<byte> text)
    {
        long value = 0;
        foreach (byte digit in text.TrimStart("+-"u8))
        {
            value = Math.Min(MaxExponent, (value * 10) + digit - '0');
        }

        return text[0] == '-' ? -value : value;
    }

    private int CompareMagnitude(ExactNumber other)
    {
        int order = (Exponent + Precision).CompareTo(other.Exponent + other.Precision);
        for (int i = 0, j = 0; order == 0 && i < Digits.Length && j < other.Digits.Length; i++, j++)
        {
            i += Digits[i] == '.' ? 1 : 0;
            j += other.Digits[j] == '.' ? 1 : 0;
            order = Digits[i].CompareTo(other.Digits[j]);
        }

        return order != 0 ? order : Precision.CompareTo(other.Precision);
    }

    private bool IsDivisible<T>(ExactNumber unit)
        where T : IBinaryInteger<T>
    {
        T ten = T.CreateChecked(10);
        T divisor = T.Zero;
        foreach (byte digit in unit.Digits)
        {
            divisor = digit == '.' ? divisor : (divisor * ten) + T.CreateChecked(digit - '0');
        }

        T remainder = T.Zero;
        foreach (byte digit in Digits)
        {
            remainder = digit == '.' ? remainder : ((remainder * ten) + T.CreateChecked(digit - '0')) % divisor;
        }

        // Trailing zeros add only factors of 2 and 5, and the divisor has fewer than four of those per digit.
        for (long zeros = Math.Min(Exponent - unit.Exponent, 4L * unit.Precision); zeros > 0; zeros--)
        {
            remainder = remainder * ten % divisor;
        }

        return T.IsZero(remainder);
    }
}
