using System.Globalization;

namespace GoQueue.Chaos.Machine;

/// <summary>
/// The name prefix of a run's system resources: <c>gqc</c> and the process ID. It lets a later run find what a killed run leaked. At most
/// 10 characters, because network interface names are limited to 15.
/// </summary>
internal readonly record struct RunName(int ProcessId)
{
    private const string Prefix = "gqc";

    public static RunName Own => new(Environment.ProcessId);

    public string Bridge => $"{this}b";

    public string Namespace(string node) => $"{this}-{node}";

    /// <summary>The name of the host end of a veth pair; <paramref name="number"/> starts at 1.</summary>
    public string Link(int number) => $"{this}v{number.ToString(CultureInfo.InvariantCulture)}";

    public string Group(string node) => $"{this}-{node}";

    public override string ToString() => Prefix + ProcessId.ToString(CultureInfo.InvariantCulture);

    /// <summary>Returns the run that owns a named resource, or null if no run does.</summary>
    public static RunName? Of(string thing)
    {
        if (!thing.StartsWith(Prefix, StringComparison.Ordinal))
        {
            return null;
        }

        int digits = Prefix.Length;
        while (digits < thing.Length && char.IsAsciiDigit(thing[digits]))
        {
            digits++;
        }

        bool isOurs = digits == thing.Length || thing[digits] is 'b' or 'v' or '-';
        return
            isOurs
            && int.TryParse(
                thing.AsSpan(Prefix.Length, digits - Prefix.Length),
                NumberStyles.None,
                CultureInfo.InvariantCulture,
                out int process
            )
            ? new RunName(process)
            : null;
    }
}
