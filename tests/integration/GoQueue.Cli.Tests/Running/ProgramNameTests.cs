using GoQueue.Cli.Hosting;
using GoQueue.Testing;

namespace GoQueue.Cli.Tests.Running;

public sealed class ProgramNameTests : IDisposable
{
    private readonly TempFolder folder = new();

    [UnixFact("Unix paths")]
    public void What_is_suggested_can_be_typed()
    {
        string bin = Path.Combine(folder.Path, "bin"),
            program = Path.Combine(bin, "goqueue");
        Directory.CreateDirectory(bin);
        File.WriteAllText(program, string.Empty);

        Assert.Equal("bin/goqueue", ProgramName.Find(program, folder.Path, "/usr/bin"));
        Assert.Equal("./goqueue", ProgramName.Find(program, bin, "/usr/bin"));
        Assert.Equal(program, ProgramName.Find(program, "/usr/bin", "/usr/bin"));
        Assert.Equal("goqueue", ProgramName.Find(program, "/usr/bin", "/usr/bin:" + bin));
        Assert.Equal("goqueue", ProgramName.Find("/usr/share/dotnet/dotnet", folder.Path, "/usr/bin"));
    }

    public void Dispose() => folder.Dispose();
}
