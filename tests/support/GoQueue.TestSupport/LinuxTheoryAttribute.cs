using Xunit;

namespace GoQueue.Testing;

/// <summary>A theory that runs on Linux, and is skipped elsewhere.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class LinuxTheoryAttribute : TheoryAttribute
{
    public LinuxTheoryAttribute(string needs)
    {
        Needs = needs;
        if (!OperatingSystem.IsLinux())
        {
            Skip = $"Runs only on Linux, because it needs {needs}.";
        }
    }

    /// <summary>The feature that other systems lack.</summary>
    public string Needs { get; }
}
