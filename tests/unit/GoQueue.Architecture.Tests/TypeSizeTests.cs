using GoQueue.Architecture.Tests.Reading;
using GoQueue.Architecture.Tests.Rules;

namespace GoQueue.Architecture.Tests;

[Trait("Speed", "Slow")]
public sealed class TypeSizeTests
{
    [Fact]
    public void No_type_exceeds_its_size_limit()
    {
        string[] folders = ["src", "tests", "chaos"];
        Dictionary<string, int> sizes = TypeSizes.Measure(
            folders.SelectMany(Repository.CSharp).Select(static file => (file, Repository.Read(file)))
        );

        Check.None(TypeSizes.Violations(sizes, TypeSizes.Exceptions));
    }

    [Fact]
    public void Partial_declarations_are_counted_together()
    {
        const string Part = "namespace N;\npartial class A\n{\n    class Nested;\n}\n";

        Assert.Equal(
            new Dictionary<string, int> { ["N.A"] = 8, ["Program.cs"] = 2 },
            TypeSizes.Measure([("A.cs", Part), ("A.More.cs", Part), ("Program.cs", "Start();\nStop();\n")])
        );
    }

    [Theory]
    [InlineData(800, null, 0)]
    [InlineData(801, null, 1)]
    [InlineData(900, 900, 0)]
    [InlineData(901, 900, 1)]
    [InlineData(800, 900, 1)]
    public void A_large_type_a_growing_exception_and_an_obsolete_exception_are_reported(int lines, int? exception, int violations)
    {
        Dictionary<string, int> exceptions = exception is { } limit ? new() { ["A"] = limit } : [];

        Assert.Equal(violations, TypeSizes.Violations(new() { ["A"] = lines }, exceptions).Count());
    }
}
