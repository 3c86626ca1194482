using System.Net;
using GoQueue.Server.Configuration;
using GoQueue.Server.Hosting.DataDirectory;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Server.Tests.Processes;
using GoQueue.Testing;

namespace GoQueue.Server.Tests.Configuration;

/// <summary>The defaults of variables in the file and of the container image, and their effect on an existing node.</summary>
public sealed class DefaultsTests : IDisposable
{
    private readonly TempFolder folder = new();

    private string Volume => Path.Combine(folder.Path, "volume");

    /// <summary>The variables of the real image, with a temporary data directory.</summary>
    private string[] Image =>
        [
            .. File.ReadLines(Path.Combine(Repository.Root, "deploy", "Dockerfile"))
                .Select(line => line.Trim(' ', '\\').Replace("/var/lib/goqueue", Volume, StringComparison.Ordinal))
                .Where(static line => line.StartsWith("GOQUEUE_", StringComparison.Ordinal)),
        ];

    public void Dispose() => folder.Dispose();

    [Theory]
    [InlineData("${UNSET:-/a}", "/a")]
    [InlineData("${EMPTY:-/a}", "/a")]
    [InlineData("${SET:-/a}", "/set")]
    [InlineData("/a${UNSET:-}", "/a")]
    [InlineData("/a${EMPTY:b}", "/a")]
    [InlineData("${UNSET:--1}", "-1")]
    [InlineData("${SET:?is required}", "/set")]
    [InlineData("${UNSET:-${EMPTY:-${SET}}/a}/b", "/set/a/b")]
    [InlineData("${SET:-${UNSET:?is required}}", "/set")]
    [InlineData("${un.set:/a}}", "/a}")]
    public void A_variable_means_what_it_means_in_a_shell(string value, string expected) =>
        Assert.Equal(expected, Load($"data: '{value}'", "SET=/set", "EMPTY=").Options!.DataDirectory);

    [Theory]
    [InlineData("${UNSET:?name the volume}", "variable UNSET is empty or not set: name the volume")]
    [InlineData("${EMPTY:?}", "variable EMPTY is empty or not set")]
    [InlineData("${UNSET:-${OTHER}}", "variable OTHER is not set")]
    [InlineData("${SET:=/a}", "not supported")]
    [InlineData("${SET:+/a}", "not supported")]
    [InlineData("${UNSET-/a}", "not supported")]
    [InlineData("${UNSET-host:7000}", "not supported")]
    [InlineData("${SET%/*}", "not supported")]
    [InlineData("${}", "not supported")]
    [InlineData("${UNSET:-${SET}", "is not closed")]
    [InlineData("${A:-${A:-${A:-${A:-${A:-${A:-${A:-${A:-${A:-}}}}}}}}}", "nested")]
    public void Any_other_form_is_an_error(string value, string reason) =>
        Assert.Contains(reason, Assert.Single(Load($"data: '{value}'", "SET=/set", "EMPTY=").Problems), StringComparison.Ordinal);

    [Theory]
    [InlineData("[")]
    [InlineData("{a: ")]
    [InlineData("- ")]
    [InlineData("? ")]
    public void Deep_nesting_is_an_error(string level) =>
        Assert.Contains(
            ":2: not valid YAML: the limit is 32 levels",
            Assert.Single(Load("data:\n  " + string.Concat(Enumerable.Repeat(level, 100_000))).Problems),
            StringComparison.Ordinal
        );

    [Fact]
    public void Aliases_count_with_their_expanded_size()
    {
        string doubling = string.Concat(Enumerable.Range(0, 60).Select(static i => $"a{i + 1}: &a{i + 1} [*a{i}, *a{i}]\n"));

        Assert.Contains("100000 keys", Assert.Single(Load($"a0: &a0 x\n{doubling}*a60 : x").Problems), StringComparison.Ordinal);
        Assert.Contains("contains itself", Assert.Single(Load("&a {*a : *a}").Problems), StringComparison.Ordinal);
        Assert.Equal("n7", Load("node-id: &id n7\ndata: *id").Options!.DataDirectory);
    }

    [Fact]
    public void Every_setting_of_the_user_overrides_the_image()
    {
        ConfigurationOutcome plain = Load("node-id: n1", Image);
        ConfigurationOutcome file = Load("data: /data\nbind: 127.0.0.1\nlog-format: text", Image);

        Assert.Equal((Volume, IPAddress.Any), (plain.Options!.DataDirectory, plain.Options.Listeners.Bind));
        Assert.Empty(plain.Warnings);
        Assert.Equal(("/data", IPAddress.Loopback), (file.Options!.DataDirectory, file.Options.Listeners.Bind));
        Assert.Equal("text", file.Values.TextOf(OptionCatalog.Find("log-format")!));
        Assert.Contains("container's own network", Assert.Single(file.Warnings), StringComparison.Ordinal);
        Assert.Contains(
            "authentication is disabled",
            Assert.Single(Load("insecure-public: false", Image).Problems),
            StringComparison.Ordinal
        );
        Assert.Equal("/data", Load(string.Empty, [.. Image, "GOQUEUE_DATA_DIR=/data"]).Options!.DataDirectory);
        Assert.Equal(IPAddress.Loopback, Load("broker.listeners.http: 127.0.0.1:8080", Image).Options!.Listeners.Bind);
        Assert.Equal("/data", Load("data: ${GOQUEUE_DATA:-/data}", Image).Options!.DataDirectory);
        Assert.Equal(Volume + "/n1", Load("data: ${GOQUEUE_DATA}/n1", Image).Options!.DataDirectory);
    }

    [Fact]
    public async Task A_container_that_has_ignored_its_file_does_not_start_empty()
    {
        string named = Path.Combine(folder.Path, "named");
        string file = $"data: '{named}'\nbind: 127.0.0.1";
        Assert.Empty(Upgrade(file, Image));
        DataDirectoryClaim.Take(TestNode.Options(Volume, []), TimeProvider.System).Dispose();

        Assert.Empty(Upgrade($"data: '{Volume}/'", Image));
        Assert.Empty(Upgrade(file, [.. Image, $"GOQUEUE_DATA={Volume}"]));
        Assert.Single(Upgrade($"broker.dataDir: '{named}'", Image));
        using ServerProcessHandle server = ServerProcessHandle.Start([("GOQUEUE_IMAGE_DATA", Volume)], ["--config", Write(file)]);
        Assert.Equal(2, (await server.EndAsync()).ExitCode);
        Assert.Contains($"the data of this node is in {Volume}", server.Errors, StringComparison.Ordinal);
        Assert.False(Directory.Exists(named));

        Directory.Move(Volume, named);
        Assert.Empty(Upgrade(file, Image));
    }

    [Theory]
    [InlineData("data")]
    [InlineData("broker.dataDir")]
    public void A_node_whose_directory_has_the_dash_does_not_start_empty(string key)
    {
        string file = $"{key}: '{folder.Path}/${{NAME:-volume}}'";
        Assert.Empty(Upgrade(file));
        DataDirectoryClaim.Take(TestNode.Options(Path.Combine(folder.Path, "-volume"), []), TimeProvider.System).Dispose();

        Assert.Contains("-volume. Move the contents", Assert.Single(Upgrade(file)), StringComparison.Ordinal);
        Assert.Empty(Upgrade(file, "NAME=-volume"));
    }

    [Fact]
    public void Another_option_with_the_dash_stops_only_a_node_that_has_run_with_it()
    {
        string file = $"data: '{Volume}'\nrack: ${{RACK:-a}}\nhttp-port: ${{HTTP:-8081}}";
        Assert.Empty(Upgrade(file));
        using DataDirectoryClaim claim = DataDirectoryClaim.Take(TestNode.Options(Volume, []), TimeProvider.System);

        Assert.Contains("read this value as '-a'", Assert.Single(Upgrade(file)), StringComparison.Ordinal);
        FormerlyMisreadValues.Accept(Load(file).Values, claim.Directory);
        Assert.Empty(Upgrade(file));
    }

    private string[] Upgrade(string file, params string[] variables) => [.. FormerlyMisreadValues.Check(Load(file, variables).Values)];

    private ConfigurationOutcome Load(string file, params string[] variables) =>
        ConfigurationLoader.Load(
            ["--config", Write(file)],
            variables
                .Select(static one => one.Split('=', 2))
                .ToDictionary(static pair => pair[0], static pair => pair[1], StringComparer.Ordinal)
        );

    private string Write(string yaml)
    {
        string path = Path.Combine(folder.Path, "config.yaml");
        File.WriteAllText(path, yaml);
        return path;
    }
}
