using GoQueue.Client.Transport.Http2;

namespace GoQueue.Client.Tests.Http2;

/// <summary>Compressed headers: the examples of RFC 7541, and what is refused.</summary>
public sealed class HeaderBlockTests
{
    [Theory]
    [InlineData("f1e3c2e5f23a6ba0ab90f4ff", "www.example.com")]
    [InlineData("a8eb10649cbf", "no-cache")]
    [InlineData("25a849e95ba97d7f", "custom-key")]
    [InlineData("25a849e95bb8e8b4bf", "custom-value")]
    [InlineData("6402", "302")]
    [InlineData("640eff", "307")]
    [InlineData("aec3771a4b", "private")]
    [InlineData("9bd9ab", "gzip")]
    [InlineData("d07abe941054d444a8200595040b8166e082a62d1bff", "Mon, 21 Oct 2013 20:13:21 GMT")]
    [InlineData("9d29ad171863c78f0b97c8e9ae82ae43d3", "https://www.example.com")]
    [InlineData(
        "94e7821dd7f2e6c7b335dfdfcd5b3960d5af27087f3672c1ab270fb5291f9587316065c003ed4ee5b1063d5007",
        "foo=ASDJKHQKBZXOQWEOPIUAXQWEOIU; max-age=3600; version=1"
    )]
    [InlineData("", "")]
    public void Huffman_code_reads_as_in_the_examples(string coded, string text) =>
        Assert.Equal(text, HuffmanCode.Decode(Convert.FromHexString(coded)));

    [Theory]
    [InlineData("fffffffc")] // the end of the string within it
    [InlineData("64")] // padding of zeros
    [InlineData("64ffff")] // more than seven bits of padding
    public void What_is_no_Huffman_code_is_refused(string coded) => Assert.Null(HuffmanCode.Decode(Convert.FromHexString(coded)));

    [Theory]
    [InlineData("20 88 58 0161 0f10 03616263 1f10 00", ":status=200|cache-control=a|content-type=abc|content-type=")]
    [InlineData("40 88 25a849e95ba97d7f 89 25a849e95bb8e8b4bf", "custom-key=custom-value")]
    [InlineData("00 0161 0162 10 0163 0164", "a=b|c=d")]
    [InlineData("", "")]
    public void Every_form_of_a_header_is_read(string block, string headers) =>
        Assert.Equal(headers, string.Join('|', HeaderBlock.Read(Bytes(block)).Select(header => $"{header.Name}={header.Value}")));

    [Theory]
    [InlineData("80")] // number 0
    [InlineData("be")] // 62, which would be a header of before
    [InlineData("7f00 00")] // the same as a name
    [InlineData("3fe11f")] // a table of 4096 bytes
    [InlineData("88 20")] // its size behind a header
    [InlineData("ffffffffffff7f")] // a number without end
    [InlineData("00 0561")] // a text that is cut
    [InlineData("00")]
    [InlineData("00 01")]
    [InlineData("00 8164 0161")] // code that is not padded as it must be
    public void What_is_malformed_is_refused(string block) => Assert.Throws<Http2Violation>(() => HeaderBlock.Read(Bytes(block)));

    [Fact]
    public void A_request_reads_back_however_long_its_texts_are()
    {
        string clientId = new('x', 5000);
        List<(string Name, string Value)> headers = HeaderBlock.Read(
            RequestHead.Write(new Uri("https://[::1]:9000"), "/goqueue.v1.GoQueue/Subscribe", clientId)
        );
        Assert.Equal(
            [
                (":method", "POST"),
                (":scheme", "https"),
                (":path", "/goqueue.v1.GoQueue/Subscribe"),
                (":authority", "[::1]:9000"),
                ("content-type", "application/grpc"),
                ("user-agent", clientId),
                ("te", "trailers"),
            ],
            headers
        );
    }

    private static byte[] Bytes(string hex) => Convert.FromHexString(hex.Replace(" ", "", StringComparison.Ordinal));
}
