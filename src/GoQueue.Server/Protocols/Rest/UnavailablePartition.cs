using System.ComponentModel;
using System.Text.Json;
using GoQueue.Core;
using GoQueue.Server.Security.Tenants;
using Microsoft.AspNetCore.Http;

namespace GoQueue.Server.Protocols.Rest;

/// <summary>A partition that a response does not include.</summary>
internal sealed record UnavailablePartition
{
    public const string ListDescription = "The partitions that are not included because they are unavailable. Absent if there are none.";

    public required string Topic { get; init; }

    public required int Partition { get; init; }

    /// <summary>Returns null for an empty list.</summary>
    /// <param name="partitions">With the internal names of topics that the caller may see.</param>
    public static UnavailablePartition[]? ListOf(HttpContext http, IEnumerable<(string Topic, PartitionIndex Partition)> partitions)
    {
        UnavailablePartition[] list =
        [
            .. partitions.Select(one => new UnavailablePartition { Topic = http.ToExternal(one.Topic), Partition = one.Partition.Value }),
        ];
        return list.Length == 0 ? null : list;
    }

    /// <summary>Writes the property that <see cref="ListOf"/> would produce in a serialized response.</summary>
    public static void Write(Utf8JsonWriter json, UnavailablePartition[]? partitions)
    {
        if (partitions is null)
        {
            return;
        }

        json.WriteStartArray("unavailable"u8);
        foreach (UnavailablePartition one in partitions)
        {
            json.WriteStartObject();
            json.WriteString("topic"u8, one.Topic);
            json.WriteNumber("partition"u8, one.Partition);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }
}
