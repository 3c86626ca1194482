using System.Reflection;
using System.Text.Json;
using Google.Protobuf.Reflection;
using GoQueue.Metadata.Topics;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Topics;

/// <summary>
/// The table of topic settings, from which the REST mapping, the gRPC mapping and <c>unset</c> are derived. There is one entry for each
/// property of <see cref="TopicSettings"/>. <see cref="TopicSettingsPatch"/>, <see cref="TopicSettingsBody"/> and the protobuf message
/// must have a member of the same name; the last two write <c>Ms</c> for <c>Millis</c>. Uses reflection, so it is not for hot paths.
/// </summary>
internal sealed class TopicSetting
{
    private readonly PropertyInfo stored;
    private readonly PropertyInfo patched;

    private TopicSetting(PropertyInfo stored)
    {
        this.stored = stored;
        string apiName = stored.Name.Replace("Millis", "Ms", StringComparison.Ordinal);
        Name = JsonNamingPolicy.CamelCase.ConvertName(apiName);
        patched = typeof(TopicSettingsPatch).GetProperty(stored.Name) ?? throw Missing(nameof(TopicSettingsPatch));
        Json = typeof(TopicSettingsBody).GetProperty(apiName) ?? throw Missing(nameof(TopicSettingsBody));
        Field = V1.TopicSettings.Descriptor.Fields.InDeclarationOrder().FirstOrDefault(candidate => candidate.JsonName == Name)
            ?? throw Missing(V1.TopicSettings.Descriptor.FullName);
        Text = stored.PropertyType.IsPrimitive ? null : SettingTextFormat.Of(stored.PropertyType);

        InvalidOperationException Missing(string type) => new($"{type} lacks the topic setting {apiName}");
    }

    /// <summary>All settings, in the order of their declaration.</summary>
    public static IReadOnlyList<TopicSetting> All { get; } =
    [
        .. typeof(TopicSettings)
            .GetProperties(BindingFlags.Public | BindingFlags.Instance)
            .OrderBy(static property => property.MetadataToken)
            .Select(static property => new TopicSetting(property)),
    ];

    /// <summary>The name in JSON.</summary>
    public string Name { get; }

    /// <summary>The property of <see cref="TopicSettingsBody"/>.</summary>
    public PropertyInfo Json { get; }

    /// <summary>The field of the protobuf message.</summary>
    public FieldDescriptor Field { get; }

    /// <summary>The text form of the value. Null for numbers and booleans, which need no conversion.</summary>
    public SettingTextFormat? Text { get; }

    /// <summary>Returns the value as the API shows it: a number, a boolean or a string.</summary>
    public object Get(TopicSettings settings) => Text?.Format(stored.GetValue(settings)!) ?? stored.GetValue(settings)!;

    /// <summary>Stores a value from a request in a patch that is still being built. Returns false if a text cannot be parsed.</summary>
    public bool TrySet(TopicSettingsPatch patch, object value)
    {
        object? parsed = Text is null ? value : Text.Parse((string)value);
        patched.SetValue(patch, parsed);
        return parsed is not null;
    }

    /// <summary>Copies the value into a patch that is still being built.</summary>
    public void Copy(TopicSettings from, TopicSettingsPatch to) => patched.SetValue(to, stored.GetValue(from));
}
