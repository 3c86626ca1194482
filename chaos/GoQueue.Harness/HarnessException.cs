namespace GoQueue.Harness;

/// <summary>A scenario cannot continue or an expectation failed. The message is sufficient without a stack trace.</summary>
public sealed class HarnessException(string message) : Exception(message);
