using GoQueue.Server.Protocols.OpenApi;
using static GoQueue.Server.Protocols.OpenApi.CommonDocs;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Groups;

/// <summary>OpenAPI descriptions of the routes of declared groups.</summary>
internal static class GroupDeclarationDocs
{
    private const string Tag = "Consumer groups";

    private const string Definition = """
        {"group":"shipping","type":"shared","start":"earliest","startTimeMs":null,"order":"none","assignor":"sticky",
         "settings":{"topics":["orders"],"visibilityMs":60000,"maxAttempts":null,"retryScheduleMs":[5000,300000],
          "deadLetter":null,"deadLetterTopic":null,"durableLeases":false,
          "filter":"headers.region == 'de'","rate":"100/s","concurrency":50,"keyRate":null,"keyConcurrency":null,
          "burst":100,"keyBurst":null}}
        """;

    public static readonly EndpointDoc Create = new(
        "Create a group",
        "Declares a group with its topics and delivery settings, and fixes its start position in every partition.",
        Tag,
        [new(201, typeof(V1.GroupDefinition), Definition), Fails(400), Fails(404), Fails(409), Fails(503)]
    )
    {
        Body = new Takes(
            typeof(V1.GroupDefinition),
            """{"group":"shipping","settings":{"topics":["orders"],"visibilityMs":60000,"retryScheduleMs":[5000,300000]}}"""
        ),
    };

    public static readonly EndpointDoc Declare = new(
        "Create or update a group",
        "Replaces all settings, or with merge only those that this or the previous merge names. Idempotent, so an application can call it "
            + "at startup. The start position applies only to a new group.",
        Tag,
        [new(200, typeof(V1.GroupDefinition), Definition), Fails(400), Fails(404), Fails(409), Fails(503)]
    )
    {
        Body = new Takes(typeof(V1.GroupDefinition), """{"settings":{"topics":["orders"],"retryScheduleMs":[5000,300000]}}"""),
    };

    public static readonly EndpointDoc Alter = new(
        "Change the settings of a group",
        "Omitted settings and empty lists are unchanged. To remove a setting, list its name in unset.",
        Tag,
        [new(200, typeof(V1.GroupDefinition), Definition), Fails(400), Fails(404), Fails(503)]
    )
    {
        Body = new Takes(typeof(V1.GroupsAlterRequest), """{"settings":{"retryScheduleMs":[5000,300000]},"unset":["maxAttempts"]}"""),
    };
}
