using System.Text;

namespace GoQueue.Schemas.JsonSchemas;

/// <summary>The value of a numeric keyword, parsed once.</summary>
internal sealed class NumberLimit
{
    private readonly string text;
    private readonly byte[] digits;
    private readonly long exponent;
    private readonly int sign;

    public NumberLimit(string text)
    {
        ExactNumber number = new(Encoding.ASCII.GetBytes(text));
        this.text = text;
        digits = Array.FindAll(number.Digits.ToArray(), static digit => digit != '.');
        exponent = number.Exponent;
        sign = number.Sign;
    }

    public ExactNumber Value => new(sign, digits, exponent);

    public bool Divides(ExactNumber number, PayloadCheck check) => check.Spend(number.DivisionCost(Value)) && number.IsMultipleOf(Value);

    public override string ToString() => text;
}
