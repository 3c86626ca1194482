using GoQueue.Core;
using GoQueue.Metadata.Schemas;

namespace GoQueue.Metadata.Commands;

/// <param name="Subject">Empty for the whole registry.</param>
/// <param name="Value">A <see cref="CompatibilityLevel"/> or <see cref="SchemaMode"/>; 0 removes the override.</param>
/// <param name="IsForced">Allows import mode even if schemas already exist.</param>
public sealed record SetSchemaSettingCommand(string Subject, SchemaSetting Setting, int Value, bool IsForced) : MetadataCommand
{
    public override Error? Validate()
    {
        bool isFine =
            Value == 0
            || Setting switch
            {
                SchemaSetting.Compatibility => Enum.IsDefined((CompatibilityLevel)Value),
                SchemaSetting.Mode => Enum.IsDefined((SchemaMode)Value)
                    && (Subject.Length == 0 || Value != (int)SchemaMode.ReadOnlyOverride),
                _ => false,
            };
        return !isFine || !Enum.IsDefined(Setting)
                ? new Error(ErrorCode.InvalidArgument, $"{Setting} {Value} is not a valid schema registry setting")
            : Subject.Length == 0 ? null
            : SubjectName.Validate(Subject);
    }
}
