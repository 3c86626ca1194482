using System.Text.RegularExpressions;
using GoQueue.Architecture.Tests.Reading;

namespace GoQueue.Architecture.Tests;

public sealed class BrokerFolderTests
{
    private const string Project = "src/GoQueue.Broker";

    [Fact]
    public void No_folder_both_uses_delivery_and_is_used_by_it()
    {
        ILookup<string, string> files = Repository.CSharp(Project).ToLookup(static file => file.Split('/')[2], StringComparer.Ordinal);
        Assert.NotEmpty(files["Delivery"]);

        Check.None(
            from folder in files
            where folder.Key != "Delivery" && files["Delivery"].Any(file => Uses(file, folder.Key))
            from file in folder
            where Uses(file, "Delivery")
            select $"{file} uses Delivery, which uses {folder.Key}"
        );
    }

    [Theory]
    [InlineData("Settling")]
    [InlineData("Actions")]
    public void The_code_that_appends_neither_takes_the_gate_nor_sleeps(string folder)
    {
        string[] files = [.. Repository.CSharp($"{Project}/Delivery/{folder}")];
        Assert.NotEmpty(files);

        Check.None(files.Where(static file => Regex.IsMatch(Repository.Read(file), @"\.Gate\b|Task\.Delay")));
    }

    private static bool Uses(string file, string folder) =>
        Repository.Read(file) is var text
        && (
            text.Contains($"GoQueue.Broker.{folder};", StringComparison.Ordinal)
            || text.Contains($"GoQueue.Broker.{folder}.", StringComparison.Ordinal)
        );
}
