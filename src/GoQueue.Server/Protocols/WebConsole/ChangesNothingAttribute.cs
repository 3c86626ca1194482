namespace GoQueue.Server.Protocols.WebConsole;

/// <summary>Marks a read-only POST, such as a plan, which the console may send in read mode.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class ChangesNothingAttribute : Attribute;
