using GoQueue.Broker.Redriving;
using GoQueue.Core;
using GoQueue.Metadata.Tenants;
using GoQueue.Server.Security;

namespace GoQueue.Server.Api.DeadLetters;

/// <summary>Decides which redrives copy messages out of the reach of their ACLs.</summary>
internal static class RedriveAccess
{
    /// <summary>Returns null if the messages return to their source.</summary>
    public static string? CopyTargetOf(RedriveChoice choice) =>
        choice.To is { } target && choice.Source != TenantName.Unqualified(target) ? target : null;

    /// <summary>Checks a running redrive against the current deny ACLs.</summary>
    public static Error? CheckRedrive(this Authorizer access, Redrive redrive) =>
        CopyTargetOf(redrive.Choice) is { } target ? access.CheckDenyRules(redrive.Topic, target) : null;
}
