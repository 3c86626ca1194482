namespace GoQueue.Server.Protocols.WebConsole;

/// <summary>Marks a POST that only asks, such as a plan: a console that may only look may send it.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class ChangesNothingAttribute : Attribute;
