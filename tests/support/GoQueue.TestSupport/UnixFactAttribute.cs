using Xunit;

namespace GoQueue.Testing;

/// <summary>A fact that runs on Linux and macOS, and is skipped elsewhere.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class UnixFactAttribute : FactAttribute
{
    public UnixFactAttribute(string needs)
    {
        Needs = needs;
        if (OperatingSystem.IsWindows())
        {
            Skip = $"Runs only on Linux and macOS, because it needs {needs}.";
        }
    }

    /// <summary>The feature that other systems lack.</summary>
    public string Needs { get; }
}
