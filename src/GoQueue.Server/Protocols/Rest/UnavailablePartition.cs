using System.ComponentModel;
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

    [Description("The error code, such as NOT_LEADER.")]
    public required string Code { get; init; }

    /// <summary>Returns null for an empty list.</summary>
    /// <param name="partitions">With the internal names of topics that the caller may see.</param>
    public static UnavailablePartition[]? ListOf(
        HttpContext http,
        IEnumerable<(string Topic, PartitionIndex Partition, Error Error)> partitions
    )
    {
        UnavailablePartition[] list =
        [
            .. partitions.Select(one => new UnavailablePartition
            {
                Topic = http.ToExternal(one.Topic),
                Partition = one.Partition.Value,
                Code = ErrorCodes.Name(one.Error.Code),
            }),
        ];
        return list.Length == 0 ? null : list;
    }
}
