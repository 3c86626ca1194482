using System.Text;
using GoQueue.Core;
using GoQueue.ObjectStores.S3;
using GoQueue.Testing;

namespace GoQueue.ObjectStores.Tests;

/// <summary>Store URLs and credentials files as users write them.</summary>
public sealed class StoreInputTests
{
    [Theory]
    [InlineData("s3://b/p", "us-east-1 http://main /main False")]
    [InlineData(
        "S3://b/p?Region = eu-west-1&endpoint=https://other:9000&credentials_file=/my%20key&",
        "eu-west-1 https://other:9000 /my key False"
    )]
    [InlineData("s3://b/p?endpoint=none&credential-chain=TRUE", "us-east-1   True")]
    [InlineData("s3://b/p?regoin=eu-west-1", null)]
    [InlineData("s3://b/p?region=a&region=b", null)]
    [InlineData("s3://b/p?region=", null)]
    public void A_location_overrides_only_the_options_that_it_names(string url, string? expected)
    {
        ObjectStoreOptions defaults = new() { Endpoint = "http://main", CredentialsFile = "/main" };
        Assert.Equal(
            expected,
            LocationParameters.Apply(defaults, url).TryGet(out ObjectStoreOptions? own, out _)
                ? $"{own.Region} {own.Endpoint} {own.CredentialsFile} {own.UsesCredentialChain}"
                : null
        );
    }

    [Theory]
    [InlineData(" S3://bucket//a/B/ ", "s3://bucket/a/B")]
    [InlineData("s3://bucket/", "s3://bucket")]
    [InlineData("file:///mnt/my%20share/", "file:///mnt/my share")]
    [InlineData("file://localhost/mnt/a/../b", "file:///mnt/b")]
    [InlineData("/mnt/100%25", "file:///mnt/100%2525")]
    [InlineData("file://mnt/share", null)]
    [InlineData("s3:///prefix", null)]
    [InlineData("s3://id:secret@bucket", null)]
    [InlineData("s3://bucket/a?region=b", null)]
    [InlineData("https://bucket.example", null)]
    public void A_url_has_one_canonical_form_or_is_rejected(string text, string? expected) =>
        Assert.Equal(expected, StoreLocation.Parse(text).TryGet(out StoreLocation? location, out _) ? location.ToString() : null);

    [Theory]
    [InlineData("[other]\naws_access_key_id=x\n[default]\r\naws_access_key_id = ID # note\r\naws_secret_access_key = s/+#=\r\n", null)]
    [InlineData("# aws_access_key_id=old\r[profile a]\raws_access_key_id: ID\raws_secret_access_key: s/+#=", null)]
    [InlineData("export AWS_ACCESS_KEY_ID=\"ID\"\nexport AWS_SECRET_ACCESS_KEY='s/+#='\nexport AWS_SESSION_TOKEN=t", "t")]
    [InlineData("""{"Credentials":{"AccessKeyId":"ID","SecretAccessKey":"s/+#=","SessionToken":"t"}}""", "t")]
    [InlineData("""{"Version":1,"AccessKeyId":"ID","SecretAccessKey":"s/+#=","SessionToken":null}""", null)]
    [InlineData("// note\n{\"accessKey\":\"ID\",\"secretKey\":\"s/+#=\"}", null)]
    public void A_credentials_file_is_read_in_each_format_and_encoding(string text, string? token) =>
        Assert.All([Encoding.ASCII, Encoding.UTF8, Encoding.Unicode], encoding =>
            Assert.Equal(new AccessKey("ID", "s/+#=", token), Read(text, encoding).Value)
        );

    [Theory]
    [InlineData("ID:hidden", "aws_access_key_id is missing")]
    [InlineData("[a]\nsecret_key=hidden\n[b]\nsecret_key=hidden", "several profiles")]
    [InlineData("access_key=ID\nsecret_key=hidden\nsecret_key=hidden2", "several different values")]
    [InlineData("access_key=ID\nsecret_key=“hidden”", "typographic quote")]
    [InlineData("access_key=ID\nsecret_key=\"hidden", "unclosed quote")]
    [InlineData("{\n\"SecretAccessKey\": hidden}", "line 2 is not valid JSON")]
    public void An_error_names_the_cause_but_not_the_secret(string text, string cause)
    {
        string error = Read(text, Encoding.UTF8).Error.Detail;

        Assert.Contains(cause, error, StringComparison.Ordinal);
        Assert.DoesNotContain("hidden", error, StringComparison.Ordinal);
    }

    private static Result<AccessKey> Read(string text, Encoding encoding)
    {
        using TempFolder folder = new();
        string path = Path.Join(folder.Path, "credentials");
        File.WriteAllText(path, text, encoding);
        return CredentialsFile.Read(path);
    }
}
