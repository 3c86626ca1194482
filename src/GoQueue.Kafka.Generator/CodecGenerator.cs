using System;
using System.Collections.Immutable;
using System.IO;
using System.Linq;
using System.Text;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Text;

namespace GoQueue.Kafka.Generator;

/// <summary>Generates message types with their serialization code from the Kafka protocol schema files.</summary>
[Generator(LanguageNames.CSharp)]
public sealed class CodecGenerator : IIncrementalGenerator
{
    private const string Extension = ".schema";

    private static readonly DiagnosticDescriptor Unreadable = new(
        "GQK001",
        "The schema cannot be read",
        "{0}",
        "Schema",
        DiagnosticSeverity.Error,
        isEnabledByDefault: true
    );

    public void Initialize(IncrementalGeneratorInitializationContext context)
    {
        IncrementalValuesProvider<AdditionalText> files = context.AdditionalTextsProvider.Where(static file =>
            file.Path.EndsWith(Extension, StringComparison.Ordinal)
        );
        context.RegisterSourceOutput(files, static (output, file) =>
        {
            if (Read(file, output.ReportDiagnostic) is { } schema)
            {
                output.AddSource(
                    Path.GetFileNameWithoutExtension(file.Path) + ".g.cs",
                    SourceText.From(new MessageWriter(schema).Write(), Encoding.UTF8)
                );
            }
        });
        context.RegisterSourceOutput(files.Collect(), static (output, all) =>
            output.AddSource("ApiTable.g.cs", SourceText.From(WriteTable(all), Encoding.UTF8))
        );
    }

    private static Schema? Read(AdditionalText file, Action<Diagnostic>? report)
    {
        SourceText text = file.GetText() ?? SourceText.From("");
        try
        {
            // The area is the first part of the file name: Groups.classic.schema belongs to Groups.
            return new SchemaReader(Path.GetFileName(file.Path).Split('.')[0]).Read(text.Lines.Select(static line => line.ToString()));
        }
        catch (SchemaException wrong)
        {
            TextLine line = text.Lines[wrong.Line - 1];
            report?.Invoke(
                Diagnostic.Create(
                    Unreadable,
                    Location.Create(file.Path, line.Span, text.Lines.GetLinePositionSpan(line.Span)),
                    wrong.Message
                )
            );
            return null;
        }
    }

    private static string WriteTable(ImmutableArray<AdditionalText> files) =>
        ApiTableWriter.Write(
            files
                .Select(static file => Read(file, null))
                .OfType<Schema>()
                .SelectMany(static schema => schema.Apis.Select(api => (schema.Area, api)))
        );
}
