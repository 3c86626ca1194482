using System.Diagnostics;
using System.Runtime.CompilerServices;
using GoQueue.Architecture.Tests.Reading;
using GoQueue.Testing.Framework;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace GoQueue.Architecture.Tests;

/// <summary>The test suite loses neither an iteration nor an exception.</summary>
public sealed class TestSuiteTests
{
    [Fact]
    public void Every_test_with_scaled_iterations_also_runs_with_the_slow_tests() =>
        Check.None(Repository.CSharp("tests").Where(static file => ScalesWithoutTrait(Repository.Read(file))));

    [Theory]
    [InlineData("", true)]
    [InlineData("""[Trait("Speed", "Scaled")]""", false)]
    public void A_missing_trait_is_reported(string trait, bool isReported) =>
        Assert.Equal(isReported, ScalesWithoutTrait($"class C {{ {trait} int M() => Iterations.Of(5); }}"));

    [Fact]
    public void An_unobserved_exception_belongs_to_the_test_that_threw_it()
    {
        TaskFailures other = TaskFailures.BeginScope("other");
        TaskFailures own = TaskFailures.BeginScope("own");
        InvalidOperationException failure = new("lost");

        Discard(failure);

        Assert.Null(other.EndTest());
        Assert.Same(failure, own.EndTest()?.InnerException);
    }

    [Fact]
    public async Task An_awaited_exception_is_no_failure()
    {
        TaskFailures scope = TaskFailures.BeginScope("own");

        await Assert.ThrowsAsync<IOException>(static () => FailAsync(new IOException("expected")));

        Assert.Null(scope.EndTest());
    }

    [Fact]
    public void A_failure_that_the_broker_reports_fails_the_test()
    {
        TaskFailures scope = TaskFailures.BeginScope("own");
        using DiagnosticListener broker = new("GoQueue.Tasks");
        InvalidOperationException failure = new("logged");

        broker.Write("task", failure);

        Assert.Same(failure, scope.EndTest()?.InnerException);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_failed_DotNext_transition_is_a_failure_unless_the_node_is_stopping(bool isStopping)
    {
        TaskFailures scope = TaskFailures.BeginScope("own");
        using DiagnosticListener broker = new("GoQueue.Tasks");
        IOException cause = new("the term was not stored", isStopping ? new TaskCanceledException() : null);

        broker.Write("task", new UnreachableException(cause.Message, cause));

        Assert.Equal(isStopping, scope.EndTest() is null);
    }

    private static bool ScalesWithoutTrait(string source) =>
        source.Contains("Iterations.Of", StringComparison.Ordinal)
        && CSharpSyntaxTree
            .ParseText(source)
            .GetRoot()
            .DescendantNodes()
            .OfType<MemberAccessExpressionSyntax>()
            .Where(static access => access.ToString() == "Iterations.Of")
            .Any(static access => !access.Ancestors().OfType<MemberDeclarationSyntax>().Any(HasTrait));

    private static bool HasTrait(MemberDeclarationSyntax member) =>
        member.AttributeLists.ToString().Contains("""Trait("Speed", "Scaled")""", StringComparison.Ordinal);

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static void Discard(Exception failure) => _ = FailAsync(failure);

    private static async Task FailAsync(Exception failure)
    {
        await Task.CompletedTask;
        throw failure;
    }
}
