using System.Text;
using Google.Protobuf.Reflection;
using Kind = Google.Protobuf.Reflection.FieldDescriptorProto.Type;
using Label = Google.Protobuf.Reflection.FieldDescriptorProto.Label;

namespace GoQueue.Schemas.ProtobufSchemas;

/// <summary>
/// Prints a descriptor as a canonical <c>.proto</c> file, for clients that register descriptors and for detecting identical schemas. Omits
/// comments, and options that affect neither the encoding nor generated names.
/// </summary>
internal sealed class ProtoPrinter
{
    private readonly StringBuilder text = new();
    private readonly string syntax;
    private int depth;

    private ProtoPrinter(string syntax) => this.syntax = syntax;

    public static string Print(FileDescriptorProto file)
    {
        ProtoPrinter printer = new(file.Syntax is { Length: > 0 } named ? named : "proto2");
        printer.Line($"syntax = \"{printer.syntax}\";");
        if (file.Package is { Length: > 0 })
        {
            printer.Line($"package {file.Package};");
        }

        foreach (string import in file.Dependencies)
        {
            printer.Line($"import \"{import}\";");
        }

        if (file.Options is { } options)
        {
            printer.Option("csharp_namespace", options.CsharpNamespace);
            printer.Option("go_package", options.GoPackage);
            printer.Option("java_package", options.JavaPackage);
            printer.Option("java_outer_classname", options.JavaOuterClassname);
            if (options.JavaMultipleFiles)
            {
                printer.Line("option java_multiple_files = true;");
            }
        }

        file.MessageTypes.ForEach(printer.Print);
        file.EnumTypes.ForEach(printer.Print);
        foreach (IGrouping<string, FieldDescriptorProto> extended in file.Extensions.GroupBy(static field => field.Extendee))
        {
            printer.Block($"extend {extended.Key}", () => Each(extended, field => printer.Print(field, null)));
        }

        foreach (ServiceDescriptorProto service in file.Services)
        {
            printer.Block($"service {service.Name}", () =>
                Each(service.Methods, method =>
                    printer.Line(
                        $"rpc {method.Name} ({(method.ClientStreaming ? "stream " : "")}{method.InputType}) returns ({(method.ServerStreaming ? "stream " : "")}{method.OutputType});"
                    )
                )
            );
        }

        return printer.text.ToString();
    }

    private static void Each<T>(IEnumerable<T> items, Action<T> print)
    {
        foreach (T item in items)
        {
            print(item);
        }
    }

    private void Print(DescriptorProto type) => Block($"message {type.Name}", () =>
        {
            foreach (DescriptorProto.ReservedRange range in type.ReservedRanges.OrderBy(static range => range.Start))
            {
                Line(
                    range.End - range.Start == 1
                        ? $"reserved {range.Start};"
                        : $"reserved {range.Start} to {(range.End > 536_870_911 ? "max" : range.End - 1)};"
                );
            }

            Each(type.ReservedNames.Order(StringComparer.Ordinal), name => Line($"reserved \"{name}\";"));
            Each(type.ExtensionRanges, range => Line($"extensions {range.Start} to {(range.End > 536_870_911 ? "max" : range.End - 1)};"));
            ILookup<string, DescriptorProto> maps = type
                .NestedTypes.Where(static inner => inner.Options?.MapEntry == true)
                .ToLookup(static inner => inner.Name);
            Each(type.Fields.Where(static field => !IsInChoice(field)), field => Print(field, maps));
            ILookup<int, FieldDescriptorProto> oneOfs = type.Fields.Where(IsInChoice).ToLookup(static field => field.OneofIndex);
            for (int i = 0; i < type.OneofDecls.Count; i++)
            {
                FieldDescriptorProto[] members = [.. oneOfs[i]];
                if (members.Length > 0)
                {
                    Block($"oneof {type.OneofDecls[i].Name}", () => Each(members, field => Print(field, maps)));
                }
            }

            Each(type.NestedTypes.Where(static inner => inner.Options?.MapEntry != true), Print);
            type.EnumTypes.ForEach(Print);
        });

    private void Print(EnumDescriptorProto type) => Block($"enum {type.Name}", () =>
        {
            if (type.Options?.AllowAlias == true)
            {
                Line("option allow_alias = true;");
            }

            Each(type.ReservedRanges, range =>
                Line(
                    range.Start == range.End
                        ? $"reserved {range.Start};"
                        : $"reserved {range.Start} to {(range.End == int.MaxValue ? "max" : range.End)};"
                )
            );
            Each(type.ReservedNames.Order(StringComparer.Ordinal), name => Line($"reserved \"{name}\";"));
            Each(type.Values, value => Line($"{value.Name} = {value.Number};"));
        });

    private void Print(FieldDescriptorProto field, ILookup<string, DescriptorProto>? maps)
    {
        string name = field.TypeName?.Split('.')[^1] ?? string.Empty;
        DescriptorProto? entry = field.label == Label.LabelRepeated && field.type == Kind.TypeMessage ? maps?[name].FirstOrDefault() : null;
        string kind = entry is not null ? $"map<{TypeOf(entry.Fields[0])}, {TypeOf(entry.Fields[1])}>" : LabelOf(field) + TypeOf(field);
        List<string> options = [];
        if (syntax == "proto2" && field.DefaultValue is { Length: > 0 } value)
        {
            options.Add(
                $"default = {(field.type is Kind.TypeString or Kind.TypeBytes ? $"\"{value.Replace("\\", "\\\\").Replace("\"", "\\\"")}\"" : value)}"
            );
        }

        if (field.Options?.ShouldSerializePacked() == true)
        {
            options.Add($"packed = {(field.Options.Packed ? "true" : "false")}");
        }

        if (field.Options?.Deprecated == true)
        {
            options.Add("deprecated = true");
        }

        Line($"{kind} {field.Name} = {field.Number}{(options.Count > 0 ? $" [{string.Join(", ", options)}]" : string.Empty)};");
    }

    private static bool IsInChoice(FieldDescriptorProto field) => field.ShouldSerializeOneofIndex() && !field.Proto3Optional;

    private string LabelOf(FieldDescriptorProto field) =>
        field.label switch
        {
            Label.LabelRepeated => "repeated ",
            Label.LabelRequired => "required ",
            _ when field.Proto3Optional || (syntax == "proto2" && !IsInChoice(field)) => "optional ",
            _ => string.Empty,
        };

    private static string TypeOf(FieldDescriptorProto field) =>
        field.type switch
        {
            Kind.TypeMessage or Kind.TypeEnum or Kind.TypeGroup => field.TypeName,
            _ => field.type.ToString()["Type".Length..].ToLowerInvariant(),
        };

    private void Option(string name, string? value)
    {
        if (value is { Length: > 0 })
        {
            Line($"option {name} = \"{value.Replace("\\", "\\\\").Replace("\"", "\\\"")}\";");
        }
    }

    private void Block(string head, Action body)
    {
        Line(head + " {");
        depth++;
        body();
        depth--;
        Line("}");
    }

    private void Line(string line) => text.Append(' ', 2 * depth).Append(line).Append('\n');
}
