using System.Net;
using System.Net.Sockets;
using GoQueue.Core;
using GoQueue.Metadata.Access;

namespace GoQueue.Kafka.Security;

/// <summary>
/// Parses the host of an ACL. Only new ACLs are checked: <see cref="AccessRule.Validate"/> must keep accepting those in the metadata log.
/// </summary>
public static class AclHost
{
    /// <summary>Returns null unless the text is an address that a client can have. Rejects <c>127.1</c> and octal numbers.</summary>
    public static IPAddress? Parse(string text) =>
        !IPAddress.TryParse(text, out IPAddress? address) || address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any) ? null
        : address.IsIPv4MappedToIPv6 ? address.MapToIPv4()
        : address.AddressFamily == AddressFamily.InterNetworkV6 || address.ToString() == text ? address
        : null;

    /// <summary>Returns null if the ACL is for all hosts, or for a host that can match. Code: InvalidArgument.</summary>
    public static Error? Validate(AccessRule rule) =>
        rule.Host.Length == 0 || (Parse(rule.Host) is { } address && !IsMulticast(address))
            ? null
            : new Error(
                ErrorCode.InvalidArgument,
                $"the host '{rule.Host}' can never match: use one IP address, such as 127.0.0.1, or * for all hosts. "
                    + "Host names, wildcards within an address and address ranges are not supported"
            );

    private static bool IsMulticast(IPAddress address) => address.IsIPv6Multicast || address.GetAddressBytes() is [>= 224, _, _, _];
}
