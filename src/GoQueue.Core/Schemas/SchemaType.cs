namespace GoQueue.Core;

/// <summary>The language of a schema. The numbers are stored in the metadata log.</summary>
public enum SchemaType
{
    Avro = 1,
    Json = 2,
    Protobuf = 3,
}
