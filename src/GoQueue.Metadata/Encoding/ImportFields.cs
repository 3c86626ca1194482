using System.Buffers;
using GoQueue.Core.Fields;
using GoQueue.Metadata.Commands;

namespace GoQueue.Metadata.Encoding;

/// <summary>The fields of an <see cref="ImportCommand"/> (docs/internals/formats/metadata-commands.md).</summary>
internal static class ImportFields
{
    public static void WriteImport(this IBufferWriter<byte> to, ImportCommand import)
    {
        to.WriteInt32(import.Entries.Count);
        foreach (ReadOnlyMemory<byte> entry in import.Entries)
        {
            to.WriteBlob(entry.Span);
        }
    }

    public static ImportCommand ReadImport(this ref FieldReader from)
    {
        ReadOnlyMemory<byte>[] entries = new ReadOnlyMemory<byte>[from.ReadCount(sizeof(int), ImportCommand.MaxEntries)];
        for (int i = 0; i < entries.Length; i++)
        {
            entries[i] = from.ReadBlob(ImportCommand.MaxBytes).ToArray();
        }

        return new ImportCommand(entries);
    }
}
