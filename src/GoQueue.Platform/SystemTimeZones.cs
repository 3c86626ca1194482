using TimeZoneConverter;

namespace GoQueue.Platform;

/// <summary>The time zones of the operating system, identified by their IANA names on every system.</summary>
public static class SystemTimeZones
{
    private static readonly Lazy<TimeZoneInfo[]> OnWindows = new(static () => [.. WithIanaNames(TimeZoneInfo.GetSystemTimeZones())]);

    public static IReadOnlyCollection<TimeZoneInfo> All =>
        OperatingSystem.IsWindows() ? OnWindows.Value : TimeZoneInfo.GetSystemTimeZones();

    /// <summary>Ignores case. Returns null if the name is unknown.</summary>
    /// <remarks>The file system of macOS ignores case too, so loading by name there would keep the caller's spelling.</remarks>
    public static TimeZoneInfo? Find(string name) =>
        OperatingSystem.IsLinux() ? Load(name) ?? FindListed(name) : FindListed(name) ?? Load(name);

    /// <summary>Copies each Windows zone under its IANA names. .NET needs ICU for this mapping, and the programs do not load ICU.</summary>
    internal static IEnumerable<TimeZoneInfo> WithIanaNames(IEnumerable<TimeZoneInfo> windowsZones) =>
        TZConvert.KnownIanaTimeZoneNames.Join(
            windowsZones,
            static name => TZConvert.TryIanaToWindows(name, out string? id) ? id : string.Empty,
            static zone => zone.Id,
            static (name, zone) => TimeZoneInfo.CreateCustomTimeZone(name, zone.BaseUtcOffset, name, name, name, zone.GetAdjustmentRules()),
            StringComparer.Ordinal
        );

    private static TimeZoneInfo? FindListed(string name) =>
        All.FirstOrDefault(zone => zone.Id.Equals(name, StringComparison.OrdinalIgnoreCase));

    private static TimeZoneInfo? Load(string name)
    {
        // Restrict the characters, because the system treats the name as a file path.
        bool isName = !name.StartsWith('/') && name.All(static c => char.IsAsciiLetterOrDigit(c) || c is '/' or '_' or '-' or '+');
        return isName && TimeZoneInfo.TryFindSystemTimeZoneById(name, out TimeZoneInfo? zone) && zone.HasIanaId ? zone : null;
    }
}
