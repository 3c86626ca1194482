using System.Text;

namespace GoQueue.Core.Tests.Hashing;

public class Murmur3Tests
{
    // Published vectors of MurmurHash3_x86_32 with seed 0, and values that this implementation must keep for ever.
    [Theory]
    [InlineData("", 0x00000000u)]
    [InlineData("a", 0x3c2569b2u)]
    [InlineData("ab", 0x9bbfd75fu)]
    [InlineData("abc", 0xb3dd93fau)]
    [InlineData("test", 0xba6bd213u)]
    [InlineData("hello", 0x248bfa47u)]
    [InlineData("hello, world", 0x149bbb7fu)]
    [InlineData("Hello, world!", 0xc0363e43u)]
    [InlineData("19 Jan 2038 at 3:14:07 AM", 0xe31e8a70u)]
    [InlineData("The quick brown fox jumps over the lazy dog.", 0xd5c48bfcu)]
    [InlineData("The quick brown fox jumps over the lazy dog", 0x2e4ff723u)]
    public void Known_texts_have_their_known_hash(string text, uint expected) =>
        Assert.Equal(expected, Murmur3.Hash(Encoding.UTF8.GetBytes(text)));

    [Theory]
    [InlineData("ffffffff", 0x76293b50u)]
    [InlineData("21436587", 0xf55b516bu)]
    [InlineData("214365", 0x7e4a8634u)]
    [InlineData("2143", 0xa0f7b07au)]
    [InlineData("21", 0x72661cf4u)]
    [InlineData("00000000", 0x2362f9deu)]
    [InlineData("000000", 0x85f0b427u)]
    [InlineData("0000", 0x30f4c306u)]
    [InlineData("00", 0x514e28b7u)]
    public void Known_bytes_have_their_known_hash(string hexadecimal, uint expected) =>
        Assert.Equal(expected, Murmur3.Hash(Convert.FromHexString(hexadecimal)));

    // Published vectors of MurmurHash3_x64_128 with seed 0: the two halves as numbers.
    [Theory]
    [InlineData("", 0x0000000000000000ul, 0x0000000000000000ul)]
    [InlineData("hello", 0xcbd8a7b341bd9b02ul, 0x5b1e906a48ae1d19ul)]
    [InlineData("hello, world", 0x342fac623a5ebc8eul, 0x4cdcbc079642414dul)]
    [InlineData("19 Jan 2038 at 3:14:07 AM", 0xb89e5988b737affcul, 0x664fc2950231b2cbul)]
    [InlineData("The quick brown fox jumps over the lazy dog.", 0xcd99481f9ee902c9ul, 0x695da1a38987b6e7ul)]
    public void Known_texts_have_their_known_wide_hash(string text, ulong low, ulong high) =>
        Assert.Equal((low, high), Murmur3.Hash128(Encoding.UTF8.GetBytes(text)));

    [Fact]
    public void The_wide_hash_of_every_length_of_a_tail_is_that_of_the_reference()
    {
        byte[] bytes = [.. Enumerable.Range(0, 48).Select(static i => (byte)(255 - (i * 5)))];
        ulong all = 0;
        for (int length = 0; length <= bytes.Length; length++)
        {
            (ulong low, ulong high) = Murmur3.Hash128(bytes.AsSpan(0, length));
            all ^= low ^ high;
        }

        Assert.Equal(0x76b3db8b5376c06eUL, all);
    }
}
