using Amazon.Runtime;
using Amazon.S3;
using Amazon.Util;
using GoQueue.Core;
using GoQueue.ObjectStores.S3;
using static GoQueue.ObjectStores.Tests.ScriptedServer;

namespace GoQueue.ObjectStores.Tests;

/// <summary>Runs the real SDK against responses that a healthy server does not send.</summary>
public sealed class S3FaultTests
{
    private const string Url = "s3://bucket/p";

    [Fact]
    public void Instance_metadata_is_disabled()
    {
        AmazonS3Config config = S3Configuration.From(new() { Endpoint = "http://127.0.0.1:1", Region = "eu-west-1" });

        Assert.False(EC2InstanceMetadata.IsIMDSEnabled);
        Assert.Equal(DefaultConfigurationMode.Standard, config.DefaultConfigurationMode);
    }

    [Fact]
    public async Task A_throttled_put_is_retried_with_a_digest_and_a_plain_body()
    {
        await using ScriptedServer server = new(Failure(503, "SlowDown"), Response(200, headers: "ETag: \"opaque\"\r\n"));
        using S3Fixture s3 = new(server.Endpoint, Url);

        Assert.Null(await s3.Store.PutAsync("k", ["a"u8.ToArray(), "bc"u8.ToArray()], default));

        Assert.Equal(2, server.Requests.Count);
        Assert.All(server.Requests, static request =>
        {
            Assert.Matches("(?s)^PUT /bucket/p/k .*/eu-west-1/s3/.*\nabc$", request);
            Assert.Contains("Content-MD5: kAFQmDzST7DWlj99KOF/cg==", request, StringComparison.Ordinal);
            Assert.DoesNotMatch("(?i)chunked|trailer|x-amz-checksum", request);
        });
    }

    [Theory]
    [InlineData(404, "NoSuchBucket", "bucket does not exist")]
    [InlineData(404, "", "tiering.endpoint")]
    [InlineData(403, "AccessDenied", "s3:ListBucket")]
    [InlineData(403, "SignatureDoesNotMatch", "secret access key is wrong")]
    [InlineData(400, "ExpiredToken", "renew the credentials")]
    [InlineData(301, "PermanentRedirect", "tiering.region")]
    [InlineData(200, "", "different range")]
    [Trait("Speed", "Slow")]
    public async Task A_failure_is_retriable_and_names_its_cause(int status, string code, string advice)
    {
        await using ScriptedServer server = new(Failure(status, code));
        using S3Fixture s3 = new(server.Endpoint, Url);

        AssertUnavailable(advice, (await s3.Store.ReadAsync("k", 1, new byte[1], default)).Error);
    }

    [Fact]
    public async Task A_denial_passes_on_the_reason_of_the_store_without_credentials()
    {
        const string Body = "<Error><Code>AccessDenied</Code><Message>Storage quota exceeded for AKIAIOSFODNN7EXAMPLE</Message></Error>";
        await using ScriptedServer server = new(Response(403, Body));
        using S3Fixture s3 = new(server.Endpoint, Url);

        AssertUnavailable("Storage quota exceeded for ***)", await s3.Store.DeleteAsync("k", default));
    }

    [Fact]
    public async Task A_whole_object_is_read_although_its_ETag_is_not_its_MD5()
    {
        string headers = $"Content-Range: bytes 0-3/4\r\nETag: \"{new string('a', 32)}\"\r\n";
        await using ScriptedServer server = new(Response(206, "abcd", headers));
        using S3Fixture s3 = new(server.Endpoint, Url);

        Assert.Equal("abcd"u8.ToArray(), (await s3.Store.GetAsync("k", 100, default)).Value);
    }

    [Theory]
    [InlineData(false, "object store")]
    [InlineData(true, "no response within")]
    public async Task An_incomplete_body_is_a_failure(bool stalls, string advice)
    {
        await using ScriptedServer server = new(Response(206, "abcd", "Content-Range: bytes 0-3/9\r\n")[..^2]) { Stalls = stalls };
        using S3Fixture s3 = new(server.Endpoint, Url, timeoutMillis: stalls ? 500 : 60_000);

        AssertUnavailable(advice, (await s3.Store.ReadAsync("k", 0, new byte[4], default)).Error);
    }

    [Fact]
    public async Task A_web_page_is_neither_a_stored_object_nor_an_empty_listing()
    {
        await using ScriptedServer server = new(Response(200, "<html><body>Sign in</body></html>"));
        using S3Fixture s3 = new(server.Endpoint, Url);

        AssertUnavailable("not compatible", await s3.Store.PutAsync("k", [new byte[1]], default));
        AssertUnavailable("not compatible", (await s3.Store.ListAsync(string.Empty, null, 1, default)).Error);
    }

    [Fact]
    public async Task A_listing_continues_after_short_pages_and_rejects_unsorted_ones()
    {
        await using ScriptedServer server = new(Page("one", "a"), Page("two"), Page(null, "b/", "b/c"), Page(null, "b", "a"));
        using S3Fixture s3 = new(server.Endpoint, Url);

        Assert.Equal(["a", "b/c"], (await s3.Store.ListAsync(string.Empty, null, 9, default)).Value.Select(static one => one.Key));
        Assert.Contains("continuation-token=two", server.Requests.Last(), StringComparison.Ordinal);
        AssertUnavailable("unsorted", (await s3.Store.ListAsync(string.Empty, null, 9, default)).Error);
    }

    [Fact]
    public async Task A_rejected_key_is_reloaded_unless_the_file_is_invalid()
    {
        await using ScriptedServer server = new(Failure(403, "InvalidAccessKeyId"));
        using S3Fixture s3 = new(server.Endpoint, Url, keyId: "old");
        AssertUnavailable("access key id", await s3.Store.DeleteAsync("k", default));

        s3.WriteKey(string.Empty);
        AssertUnavailable("aws_access_key_id is missing", await s3.Store.DeleteAsync("k", default));
        Assert.Contains("Credential=old/", server.Requests.Last(), StringComparison.Ordinal);

        s3.WriteKey("new");
        await s3.Store.DeleteAsync("k", default);
        Assert.Contains("Credential=new/", server.Requests.Last(), StringComparison.Ordinal);
    }

    private static string Page(string? next, params string[] keys)
    {
        string end = next is null
            ? "<IsTruncated>false</IsTruncated>"
            : $"<IsTruncated>true</IsTruncated><NextContinuationToken>{next}</NextContinuationToken>";
        IEnumerable<string> entries = keys.Select(static key =>
            $"<Contents><Key>p/{key}</Key><Size>1</Size><LastModified>2020-01-01T00:00:00Z</LastModified></Contents>"
        );
        return Response(200, $"<ListBucketResult>{end}{string.Concat(entries)}</ListBucketResult>");
    }

    private static void AssertUnavailable(string advice, Error? error)
    {
        Assert.Equal(ErrorCode.ObjectStoreUnavailable, error?.Code);
        Assert.Contains(advice, error?.Detail, StringComparison.Ordinal);
    }
}
