namespace GoQueue.Core;

/// <summary>
/// Determines whether this process may inject deliberate bugs to prove that the checkers detect them (ADR 0015). Only test hosts set the
/// switch, in their runtime configuration. It is read once, so that in other processes the JIT compiler removes the bugs and their checks.
/// </summary>
public static class DeliberateBugSwitch
{
    public const string Name = "GoQueue.DeliberateBugs";

    public static bool IsOn { get; } = AppContext.TryGetSwitch(Name, out bool isOn) && isOn;

    /// <summary>Guards every entry point that can inject a bug.</summary>
    /// <exception cref="InvariantViolationException">A bug was requested outside a test process.</exception>
    public static void CheckMayPlant(bool isNone) => Invariant.Check(isNone || IsOn, "faults are planted in the processes of tests only");
}
