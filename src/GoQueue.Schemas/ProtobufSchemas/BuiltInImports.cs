using Google.Protobuf.Reflection;

namespace GoQueue.Schemas.ProtobufSchemas;

/// <summary>
/// The files that a schema can import without a reference, because Confluent's serializers send none for them. The parser library
/// provides the remaining <c>google/</c> files. Nothing is read from disk.
/// </summary>
internal sealed class BuiltInImports : IFileSystem
{
    private static readonly Dictionary<string, string> Files = new()
    {
        ["confluent/meta.proto"] = """
            package confluent;
            import "google/protobuf/descriptor.proto";
            message Meta { string doc = 1; map<string, string> params = 2; repeated string tags = 3; repeated Rule rules = 4; }
            message Rule { string name = 1; string doc = 2; string expr = 3; string sql = 4; }
            extend google.protobuf.FileOptions { Meta file_meta = 1088; }
            extend google.protobuf.MessageOptions { Meta message_meta = 1088; }
            extend google.protobuf.FieldOptions { Meta field_meta = 1088; }
            extend google.protobuf.EnumOptions { Meta enum_meta = 1088; }
            extend google.protobuf.EnumValueOptions { Meta enum_value_meta = 1088; }
            """,
        ["confluent/type/decimal.proto"] =
            "package confluent.type; message Decimal { bytes value = 1; uint32 precision = 2; int32 scale = 3; }",
        ["confluent/type/variant.proto"] = "package confluent.type; message Variant { bytes metadata = 1; bytes value = 2; }",
        ["google/type/decimal.proto"] = "package google.type; message Decimal { string value = 1; }",
        ["google/type/interval.proto"] = """
            package google.type;
            import "google/protobuf/timestamp.proto";
            message Interval { google.protobuf.Timestamp start_time = 1; google.protobuf.Timestamp end_time = 2; }
            """,
        ["google/type/phone_number.proto"] = """
            package google.type;
            message PhoneNumber {
              message ShortCode { string region_code = 1; string number = 2; }
              oneof kind { string e164_number = 1; ShortCode short_code = 2; }
              string extension = 3;
            }
            """,
    };

    public bool Exists(string path) => Files.ContainsKey(path);

    public TextReader OpenText(string path) => new StringReader($"syntax = \"proto3\"; {Files[path]}");
}
