using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;

namespace GoQueue.Server.Security;

/// <summary>Extracts resource names from a JSON or protobuf request body by property path.</summary>
internal static class BodyResourceNames
{
    private static readonly ConcurrentDictionary<(Type, string), PropertyInfo?> Properties = new();

    /// <param name="path">JSON property names, separated by dots.</param>
    public static IEnumerable<string> Find(object? body, string path) =>
        body switch
        {
            null => [],
            string name => path.Length == 0 ? [name] : [],
            IEnumerable many => many.Cast<object?>().SelectMany(one => Find(one, path)),
            _ => Step(body, path),
        };

    /// <summary>Returns whether the type has the property path. Used by the test of permission declarations.</summary>
    public static bool Has(Type type, string path)
    {
        type = type.IsGenericType ? type.GetGenericArguments()[^1] : type;
        return path.Length == 0
            ? type == typeof(string)
            : PropertyOf(type, path, out string rest) is { } property && Has(property.PropertyType, rest);
    }

    private static IEnumerable<string> Step(object body, string path) =>
        PropertyOf(body.GetType(), path, out string rest) is { } property
            ? Find(property.GetValue(body), rest)
            : throw new InvalidOperationException($"{body.GetType().Name} has no {path}, which its endpoint declares");

    private static PropertyInfo? PropertyOf(Type type, string path, out string rest)
    {
        int dot = path.IndexOf('.');
        rest = dot < 0 ? string.Empty : path[(dot + 1)..];
        return Properties.GetOrAdd((type, dot < 0 ? path : path[..dot]), static key =>
            key.Item1.GetProperty(key.Item2, BindingFlags.Public | BindingFlags.Instance | BindingFlags.IgnoreCase)
        );
    }
}
