using System.Globalization;

namespace GoQueue.Server.Configuration;

/// <summary>The options of the web console.</summary>
internal static class ConsoleCatalog
{
    public static readonly Option<ConsoleMode> Mode = OptionKinds
        .Choice(
            "console.mode",
            ConsoleMode.Read,
            "Access mode of the web console: read, write (allows changes within the caller's permissions) or off (disables the "
                + "console). The node enforces the mode. The REST API is not affected."
        )
        .WhileRunning(static (options, value) => options.Console.Mode = value);

    public static readonly Option<string> Port = OptionKinds.Text(
        "console.port",
        ClusterTexts.None,
        "none, or 0 to 65535; 0 selects a free port",
        static text => ClusterTexts.IsNone(text) || TryPort(text, out _),
        "Dedicated listener for the console's pages and API calls, for users who must not have access to http-port. On this port, "
            + "console.mode applies to every request. If unset, the console is served only on http-port, at /console."
    );

    public static readonly Option<string> Hosts = OptionKinds.Text(
        "console.hosts",
        ClusterTexts.None,
        "none, or name,name,...",
        static text => ClusterTexts.IsNone(text) || NamesIn(text).All(static name => Uri.CheckHostName(name) != UriHostNameType.Unknown),
        "Additional host names by which browsers reach console.port, for example through a proxy. IP addresses, localhost, the "
            + "machine's name and the host of advertise.http are always allowed. Requests for other host names are rejected, because "
            + "they may originate from another website."
    );

    public static IReadOnlyList<Option> All { get; } = [Mode, Port, Hosts];

    public static ConsoleOptions Bind(EffectiveConfiguration values) =>
        new()
        {
            Port = TryPort(values.Get(Port), out int port) ? port : null,
            Hosts = ClusterTexts.TextOrNone(values.Get(Hosts)) is { } names ? NamesIn(names) : [],
        };

    private static string[] NamesIn(string text) => text.Split(',', StringSplitOptions.TrimEntries);

    private static bool TryPort(string text, out int port) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out port) && port <= ushort.MaxValue;
}
