using GoQueue.Architecture.Tests.Reading;
using GoQueue.Architecture.Tests.Rules;

namespace GoQueue.Architecture.Tests;

/// <summary>Native calls, error numbers, kernel paths and operating system checks stay in the platform layer.</summary>
public sealed class PlatformLayerTests
{
    private static IEnumerable<Project> Others => Rings.Projects.Where(static project => project.Name != PlatformLayer.Name);

    [Fact]
    public void No_other_project_has_system_specific_code() =>
        Check.None(Others.SelectMany(static project => PlatformLayer.Violations(CompiledAssembly.OfProject(project.Name))));

    [Fact]
    public void No_other_project_names_a_kernel_path() =>
        Check.None(
            Repository
                .CSharp("src")
                .Except(Repository.CSharp($"src/{PlatformLayer.Name}"))
                .SelectMany(static file => PlatformLayer.KernelPaths(file, Repository.Read(file)))
        );

    [Fact]
    public void Every_exempted_client_type_checks_the_system() =>
        Assert.Equal(PlatformLayer.ClientTypes, Callers(Others, PlatformLayer.IsSystemCheck));

    [Fact]
    public void Only_the_listed_types_of_simulated_projects_call_the_layer() =>
        Assert.Equal(
            PlatformLayer.SimulatedCallers,
            Callers(Others.Where(static project => project.IsSimulated), static use =>
                use.Type.StartsWith(PlatformLayer.Name, StringComparison.Ordinal)
            )
        );

    [Theory]
    [InlineData("[System.Runtime.InteropServices.DllImport(\"libc\")] static extern int getpid();")]
    [InlineData("bool M() => System.OperatingSystem.IsLinux();")]
    [InlineData("bool M(System.IO.IOException e) => e.HResult == 28;")]
    [InlineData("object M() => System.TimeZoneInfo.FindSystemTimeZoneById(\"Europe/Berlin\");")]
    public void System_specific_code_is_reported(string member) =>
        Assert.NotEmpty(PlatformLayer.Violations(Sample.Build($"class C {{ {member} }}")));

    [Fact]
    public void A_kernel_path_is_reported() => Assert.NotEmpty(PlatformLayer.KernelPaths("x", "File.ReadLines(\"/proc/stat\")"));

    private static IEnumerable<string> Callers(IEnumerable<Project> projects, Func<MemberUse, bool> matches) =>
        projects
            .SelectMany(static project => CompiledAssembly.OfProject(project.Name).Uses)
            .Where(matches)
            .Select(static use => use.InType)
            .Distinct()
            .Order(StringComparer.Ordinal);
}
