using GoQueue.Server.Protocols.OpenApi;
using static GoQueue.Server.Protocols.OpenApi.CommonDocs;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Access;

/// <summary>OpenAPI descriptions of the key and ACL endpoints under <c>/v1/admin</c>.</summary>
internal static class AccessDocs
{
    private const string Tag = "Access";
    private const string Key =
        """{"id":"Ab3dEf9hIj2L","user":"billing","roles":["producer"],"tenant":"default","createdMs":1767225600000,"expiresMs":null}""";
    private const string KeyWithSecret = $$"""{"key":{{Key}},"secret":"gqk_Ab3dEf9hIj2L_..."}""";
    private const string Rules =
        """{"rules":[{"id":7,"user":"billing","role":null,"deny":false,"actions":["consume"],"resource":"topic","name":"orders.*","grantedRole":null}]}""";

    public static readonly EndpointDoc CreateKey = new(
        "Create an API key",
        "The secret is returned only in this response.",
        Tag,
        [new(201, typeof(V1.CreateKeyResponse), KeyWithSecret), Fails(400), Fails(403)]
    )
    {
        Body = new Takes(typeof(V1.CreateKeyRequest), """{"user":"billing","roles":["producer"]}"""),
    };

    public static readonly EndpointDoc ListKeys = new(
        "List API keys",
        "Secrets are not stored and are not included.",
        Tag,
        [new(200, typeof(V1.ListKeysResponse), $$"""{"keys":[{{Key}}]}"""), Fails(403)]
    );

    public static readonly EndpointDoc RotateKey = new(
        "Rotate an API key",
        "Creates a new key with the same permissions. The old key remains valid for one day, or for overlapMs.",
        Tag,
        [new(201, typeof(V1.RotateKeyResponse), KeyWithSecret), Fails(400), Fails(403)]
    )
    {
        Body = new Takes(typeof(V1.RotateKeyRequest), """{"overlapMs":3600000}"""),
    };

    public static readonly EndpointDoc RevokeKey = new(
        "Revoke an API key",
        "The key becomes invalid, including on open streams.",
        Tag,
        [new(204, null), Fails(403), Fails(412)]
    )
    {
        Parameters = [new("force", "boolean", "Revoke the key even if it is the last admin key.", "true")],
    };

    public static readonly EndpointDoc AddRules = new(
        "Add ACLs",
        "Adds all ACLs atomically. A resource does not have to exist. A trailing * in a resource name matches any suffix.",
        Tag,
        [new(201, typeof(V1.AddRulesResponse), Rules), Fails(400), Fails(403)]
    )
    {
        Body = new Takes(
            typeof(V1.AddRulesRequest),
            """{"rules":[{"user":"billing","actions":["consume"],"resource":"topic","name":"orders.*"}]}"""
        ),
    };

    public static readonly EndpointDoc ListRules = new(
        "List ACLs",
        "Returns the ACLs, oldest first.",
        Tag,
        [new(200, typeof(V1.ListRulesResponse), Rules), Fails(403)]
    );

    public static readonly EndpointDoc RemoveRule = new(
        "Remove an ACL",
        "Removes the ACL with this id.",
        Tag,
        [new(204, null), Fails(400), Fails(403), Fails(412)]
    )
    {
        Parameters = [new("force", "boolean", "Remove the ACL even if no admin remains.", "true")],
    };

    public static readonly EndpointDoc RemoveSource = new(
        "End inherited deny ACLs",
        "Ends the deny ACLs that a queue inherits from an SNS topic, or a dead-letter topic from a source topic. Fails while a subscription "
            + "or a group connects them.",
        Tag,
        [new(204, null), Fails(400), Fails(403), Fails(412)]
    )
    {
        Body = new Takes(typeof(V1.RemoveSourceRequest), """{"topic":"billing","source":"salaries.sns"}"""),
    };

    public static readonly EndpointDoc Test = new(
        "Test an authorization decision",
        "Returns whether a user may perform an operation, and which ACL decides. The operation is not performed.",
        Tag,
        [
            new(200, typeof(V1.TestRulesResponse), """{"allowed":false,"reason":"denied: no ACL allows it","rule":null}"""),
            Fails(400),
            Fails(403),
        ]
    )
    {
        Body = new Takes(
            typeof(V1.TestRulesRequest),
            """{"user":"billing","roles":["producer"],"action":"consume","resource":"topic","name":"orders"}"""
        ),
    };

    public static readonly EndpointDoc Session = new(
        "Get the caller's identity",
        "Returns the caller's identity and cluster permissions. For the console, it also returns the console mode.",
        "Access",
        [
            new(
                200,
                typeof(SessionAnswer),
                """{"node":"n1","version":"1.0.0","authentication":true,"user":"ann","admin":true,"roles":["admin"],"cluster":["describe","alter"],"console":"read"}"""
            ),
            Fails(401),
            Fails(503),
        ]
    );
}
