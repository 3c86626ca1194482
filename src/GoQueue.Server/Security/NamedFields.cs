using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Reflection;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Security;

/// <summary>
/// Finds topic, group, transactional ID and subject names in protobuf messages and REST bodies by their conventional property names. Only
/// the topic types themselves use <c>name</c>.
/// </summary>
internal static class NamedFields
{
    private static readonly FrozenSet<string> Names = FrozenSet.Create(
        StringComparer.OrdinalIgnoreCase,
        "topic",
        "newTopic",
        "targetTopic",
        "deadLetterTopic",
        "topics",
        "unknownTopics",
        "deniedTopics",
        "group",
        "transactionalId",
        "subject",
        "subjectPrefix"
    );

    private static readonly FrozenSet<Type> Topics =
    [
        typeof(V1.Topic),
        typeof(V1.CreateTopicRequest),
        typeof(V1.GetTopicRequest),
        typeof(V1.AlterTopicRequest),
        typeof(V1.DeleteTopicRequest),
        typeof(V1.AddPartitionsRequest),
        typeof(V1.DeletedTopic),
        typeof(V1.TopicDeletion),
    ];

    private static readonly ConcurrentDictionary<Type, Fields> Known = new();

    public static bool IsName(string property) => Names.Contains(property);

    /// <summary>Translates every resource name in a value. Skips lists whose item type contains no names.</summary>
    public static void Translate(object? value, Func<string, string> translate)
    {
        if (value is null)
        {
            return;
        }

        if (value is IList list && ItemOf(value.GetType()) is { IsValueType: true })
        {
            for (int i = 0; i < list.Count; i++)
            {
                object? copy = list[i]; // boxing copies a struct, so the translated item is stored back
                Translate(copy, translate);
                list[i] = copy;
            }

            return;
        }

        if (value is IEnumerable many)
        {
            foreach (object? one in many)
            {
                Translate(one, translate);
            }

            return;
        }

        Fields fields = FieldsOf(value.GetType());
        foreach (PropertyInfo field in fields.Texts)
        {
            if (field.GetValue(value) is string { Length: > 0 } name)
            {
                field.SetValue(value, translate(name));
            }
        }

        foreach (PropertyInfo field in fields.Lists)
        {
            IList<string>? names = (IList<string>?)field.GetValue(value);
            for (int i = 0; i < names?.Count; i++)
            {
                names[i] = translate(names[i] ?? string.Empty);
            }
        }

        foreach (PropertyInfo field in fields.Others)
        {
            Translate(field.GetValue(value), translate);
        }
    }

    private static Fields FieldsOf(Type type) => Known.TryGetValue(type, out Fields? known) ? known : Known.GetOrAdd(type, Find(type));

    private static Fields Find(Type type)
    {
        PropertyInfo[] all = type.GetProperties(BindingFlags.Public | BindingFlags.Instance);
        PropertyInfo[] named = Array.FindAll(all, property =>
            IsName(property.Name) || (property.Name == nameof(V1.Topic.Name) && IsTopic(type))
        );
        return new Fields(
            Array.FindAll(named, static property => property.PropertyType == typeof(string)),
            Array.FindAll(named, static property => ItemOf(property.PropertyType) == typeof(string)),
            Array.FindAll(all, static property => HasNames(property.PropertyType, []))
        );
    }

    /// <summary>Returns whether the type contains a resource name at any depth.</summary>
    private static bool HasNames(Type type, HashSet<Type> seen)
    {
        type = ItemOf(type) ?? type;
        if (
            type.IsInterface
            || type == typeof(string)
            || (type.Assembly != typeof(NamedFields).Assembly && type.Assembly != typeof(V1.Topic).Assembly)
            || !seen.Add(type)
        )
        {
            return false;
        }

        return IsTopic(type)
            || type.GetProperties(BindingFlags.Public | BindingFlags.Instance)
                .Any(property =>
                    (IsName(property.Name) && (ItemOf(property.PropertyType) ?? property.PropertyType) == typeof(string))
                    || HasNames(property.PropertyType, seen)
                );
    }

    private static bool IsTopic(Type type) => Topics.Contains(type) || type.IsDefined(typeof(NamesTopicAttribute), inherit: false);

    private static Type? ItemOf(Type type) =>
        type != typeof(string) && type.IsAssignableTo(typeof(IEnumerable)) && type.IsGenericType ? type.GetGenericArguments()[0] : null;

    /// <param name="Others">Properties whose nested messages contain names.</param>
    private sealed record Fields(PropertyInfo[] Texts, PropertyInfo[] Lists, PropertyInfo[] Others);
}
