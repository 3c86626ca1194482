using GoQueue.Architecture.Tests.Reading;
using GoQueue.Architecture.Tests.Rules;

namespace GoQueue.Architecture.Tests;

/// <summary>The top-level folders of the server depend on each other in one direction, and its features form no cycle.</summary>
public sealed class ServerFolderTests
{
    private const string Project = "src/GoQueue.Server";

    [Fact]
    public void The_folders_of_the_server_form_no_cycle()
    {
        (string, string)[] sources =
        [
            .. Repository.CSharp(Project).Select(static file => (file[(Project.Length + 1)..], Repository.Read(file))),
        ];
        Assert.NotEmpty(sources);
        Check.None(ServerFolders.Violations(sources));
    }

    [Theory]
    [InlineData("using GoQueue.Server.Hosting;", "")]
    [InlineData("using static GoQueue.Server.Hosting.C;", "")]
    [InlineData("using Alias = GoQueue.Server.Hosting.C;", "")]
    [InlineData("", "int x = Hosting.C.Constant;")]
    [InlineData("", "global::GoQueue.Server.Hosting.C x;")]
    public void A_dependency_on_a_higher_folder_is_reported(string usings, string member) =>
        Assert.Equal(
            ["Security/C.cs depends on the higher folder Hosting"],
            ServerFolders.Violations([Source("Hosting"), Source("Security", member, usings)])
        );

    [Fact]
    public void A_cycle_of_three_features_is_reported()
    {
        (string, string)[] chain = [Source("Api/X", "Y.C y;"), Source("Api/Y", "Z.Rest.C z;"), Source("Api/Z/Rest")];
        Assert.Empty(ServerFolders.Violations(chain));
        Assert.Contains(
            "Api/Z/C.cs depends on Api/X, which closes a cycle",
            ServerFolders.Violations([.. chain, Source("Api/Z", "X.C x;")])
        );
    }

    [Theory]
    [InlineData("Security/C.cs", "GoQueue.Server.Hosting")]
    [InlineData("Unlisted/C.cs", "GoQueue.Server.Unlisted")]
    [InlineData("Api/C.cs", "GoQueue.Server.Api")]
    public void A_file_that_would_escape_the_rule_is_reported(string path, string space) =>
        Assert.Single(ServerFolders.Violations([(path, $"namespace {space}; class C;")]));

    private static (string Path, string Text) Source(string folder, string member = "", string usings = "") =>
        ($"{folder}/C.cs", $"{usings} namespace GoQueue.Server.{folder.Replace('/', '.')}; class C {{ {member} }}");
}
