using System.Text;

namespace GoQueue.Certificates;

/// <summary>A snapshot of a file.</summary>
/// <param name="Path">The path, used in error messages.</param>
/// <param name="Content">The whole content.</param>
public sealed record StoredFile(string Path, byte[] Content)
{
    /// <summary>The maximum file size. A bundle of all public CAs is about a quarter of this.</summary>
    private const int MaxBytes = 1 << 20;

    /// <summary>The content as text, decoded according to its byte order mark.</summary>
    public string Text
    {
        get
        {
            using StreamReader reader = new(new MemoryStream(Content), Encoding.UTF8, detectEncodingFromByteOrderMarks: true);
            return reader.ReadToEnd();
        }
    }

    /// <summary>The content as PEM. Restores the line break that is often missing between concatenated files.</summary>
    internal string Pem => Text.Replace("----------", "-----\n-----", StringComparison.Ordinal);

    /// <summary>Reads a file.</summary>
    /// <exception cref="CertificateException">The file cannot be read.</exception>
    public static StoredFile Read(string path)
    {
        if (Directory.Exists(path))
        {
            throw new CertificateException($"{path} is a directory: specify a file");
        }

        try
        {
            using FileStream file = new(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
            byte[] content = new byte[MaxBytes + 1];
            int length = file.ReadAtLeast(content, content.Length, throwOnEndOfStream: false);
            return length <= MaxBytes
                ? new StoredFile(path, content[..length])
                : throw new CertificateException($"{path} is larger than {MaxBytes} bytes: check that it is the right file");
        }
        catch (UnauthorizedAccessException denied)
        {
            throw new CertificateException(
                $"{path} is not readable by {Environment.UserName}: make that user its owner (chown), or let its group read it (chmod 640)",
                denied
            );
        }
        catch (Exception missing) when (missing is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new CertificateException(
                $"{path} does not exist: check the path, which is resolved from {Environment.CurrentDirectory}",
                missing
            );
        }
        catch (IOException failure)
        {
            throw new CertificateException($"{path} cannot be read: {failure.Message}", failure);
        }
    }
}
