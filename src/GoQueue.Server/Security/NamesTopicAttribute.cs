namespace GoQueue.Server.Security;

/// <summary>Marks a JSON shape whose <c>Name</c> property is a topic name, so that <see cref="NamedFields"/> translates it.</summary>
[AttributeUsage(AttributeTargets.Class, Inherited = false)]
internal sealed class NamesTopicAttribute : Attribute;
