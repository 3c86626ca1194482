using System.Collections.Concurrent;
using System.Reflection;

namespace GoQueue.Hosting;

/// <summary>Sets a type's name in the <c>message-type</c> header. The default is the class name without its namespace.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Struct, Inherited = false)]
public sealed class MessageTypeAttribute(string name) : Attribute
{
    internal const string HeaderName = "message-type";

    private static readonly ConcurrentDictionary<Type, string> Names = new();

    /// <summary>The header value.</summary>
    public string Name { get; } = name;

    internal static string NameOf(Type messageType) =>
        Names.GetOrAdd(messageType, static type =>
            type.GetCustomAttribute<MessageTypeAttribute>()?.Name
            ?? (type.IsGenericType ? $"{type.Name.Split('`')[0]}<{string.Join(',', type.GenericTypeArguments.Select(NameOf))}>" : type.Name)
        );
}
