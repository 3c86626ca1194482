using System.Text;
using System.Text.Json;
using Avro;
using Avro.Generic;
using Confluent.Kafka;
using Confluent.SchemaRegistry;
using Confluent.SchemaRegistry.Serdes;
using Schema = Confluent.SchemaRegistry.Schema;

// Registers, writes and reads with Confluent's client and its serialisers as they are.
string server = Environment.GetEnvironmentVariable("GOQUEUE_HTTP")!;
using HttpClient http = new() { BaseAddress = new Uri($"http://{server}/") };
using CachedSchemaRegistryClient registry = new(new SchemaRegistryConfig { Url = $"http://{server}/schemas" });

RecordSchema order = (RecordSchema)
    Avro.Schema.Parse(
        """{"type":"record","name":"Order","namespace":"shop","fields":[{"name":"id","type":"int"},{"name":"note","type":["null","string"],"default":null}]}"""
    );
GenericRecord written = new(order);
written.Add("id", 7);
written.Add("note", "ä");
byte[] avro = await new AvroSerializer<GenericRecord>(registry).SerializeAsync(written, Value("avro"));
Publish("avro", avro, 200);
GenericRecord read = await new AvroDeserializer<GenericRecord>(registry).DeserializeAsync(Read("avro"), isNull: false, Value("avro"));
Check(read["id"] is 7 && read["note"] is "ä", "Avro comes back as it was written");

// as the web console shows it
using (JsonDocument shown = JsonDocument.Parse(await http.GetStringAsync("v1/topics/avro/partitions/0/messages/0/decoded")))
{
    Check(
        shown.RootElement.GetProperty("json").GetString()!.Contains("\"id\":7")
            && shown.RootElement.GetProperty("schemaId").GetInt32() == (await registry.GetLatestSchemaAsync("avro-value")).Id,
        "Avro of .NET is shown as JSON, with its schema"
    );
}

Publish("avro", [.. avro, 0], 422); // the same id, and one byte too many

byte[] json = await new JsonSerializer<Invoice>(registry).SerializeAsync(new Invoice { Number = 4, Text = "ä" }, Value("json"));
Publish("json", json, 200);
Invoice invoice = await new JsonDeserializer<Invoice>(registry).DeserializeAsync(Read("json"), isNull: false, Value("json"));
Check(invoice is { Number: 4, Text: "ä" }, "JSON comes back as it was written");
Publish("json", [.. json[..5], .. "{\"Number\":\"four\"}"u8], 422);

// What the Protobuf serialiser does: it registers the descriptor of the generated code, here that of: syntax = "proto3"; message A { int32
// a = 1; }
int id = await registry.RegisterSchemaAsync("protobuf-value", new Schema(Descriptor(), SchemaType.Protobuf));
Publish("protobuf", [0, 0, 0, (byte)(id >> 8), (byte)id, 0, 8, 9], 200);
Check((await registry.GetSchemaAsync(id)).SchemaString.Contains("message A {"), "a descriptor is shown as text");

Check((await registry.GetAllSubjectsAsync()).Count == 3, "three subjects");
RegisteredSchema latest = await registry.GetLatestSchemaAsync("avro-value");
Check(
    latest.Version == 1
        && await registry.LookupSchemaAsync("avro-value", latest, ignoreDeletedSchemas: true, normalize: false) is { Version: 1 },
    "the version is found"
);
Check(
    !await registry.IsCompatibleAsync(
        "avro-value",
        new Schema("""{"type":"record","name":"Order","namespace":"shop","fields":[{"name":"id","type":"string"}]}""", SchemaType.Avro)
    ),
    "another type is incompatible"
);
Check(
    await registry.UpdateCompatibilityAsync(Compatibility.Full, "avro-value") == Compatibility.Full
        && await registry.GetCompatibilityAsync("avro-value") == Compatibility.Full,
    "the level is set"
);

static string Descriptor()
{
    // name "a.proto", message A with field a (int32, number 1), syntax proto3
    byte[] field = [0x0A, 1, (byte)'a', 0x18, 1, 0x20, 1, 0x28, 5];
    byte[] message = [0x0A, 1, (byte)'A', 0x12, (byte)field.Length, .. field];
    return Convert.ToBase64String([0x0A, 7, .. "a.proto"u8, 0x22, (byte)message.Length, .. message, 0x62, 6, .. "proto3"u8]);
}

static SerializationContext Value(string topic) => new(MessageComponentType.Value, topic);

void Publish(string topic, byte[] value, int status)
{
    using StringContent body = new($$"""{"valueBase64":"{{Convert.ToBase64String(value)}}"}""", Encoding.UTF8, "application/json");
    using HttpResponseMessage answer = http.PostAsync($"v1/topics/{topic}/publish", body).Result;
    Check(
        (int)answer.StatusCode == status,
        $"publishing to {topic} has to answer {status}, and it answers {(int)answer.StatusCode}: {answer.Content.ReadAsStringAsync().Result}"
    );
}

byte[] Read(string topic)
{
    using JsonDocument answer = JsonDocument.Parse(http.GetStringAsync($"v1/topics/{topic}/partitions/0/messages").Result);
    JsonElement message = answer.RootElement.GetProperty("messages")[0];
    return message.TryGetProperty("valueBase64", out JsonElement binary)
        ? binary.GetBytesFromBase64()
        : Encoding.UTF8.GetBytes(message.GetProperty("value").GetString()!);
}

static void Check(bool holds, string what)
{
    Console.WriteLine($"{(holds ? "ok" : "NOT")}  {what}");
    if (!holds)
    {
        Environment.Exit(1);
    }
}

internal sealed class Invoice
{
    public int Number { get; set; }

    public string? Text { get; set; }
}
