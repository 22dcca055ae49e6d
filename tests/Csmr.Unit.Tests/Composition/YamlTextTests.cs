using Csmr.Composition.Findings;
using Csmr.Composition.Yaml;

namespace Csmr.Unit.Tests.Composition;

/// <summary>Texts as people, editors and web pages leave them.</summary>
public sealed class YamlTextTests
{
    /// <summary>Legal YAML, of which the library refuses a part.</summary>
    [Theory]
    [InlineData("a: |\n  \n  x\n", "\nx\n")]
    [InlineData("a: |-\n      \n  x\n \n  y\n", "\nx\n\ny")]
    [InlineData("a: |2\n   x\n", " x\n")]
    [InlineData("a: |\n  x\n  \t# kept\n\t\n  \t\n  y\n", "x\n\t# kept\n\n\t\ny\n")]
    [InlineData("a: >-\n\t\n  x\n  y\n", "\nx y")]
    [InlineData("a: |\r\n  \r\n  x\r\n", "\nx\n")]
    [InlineData("\t# comment\na: x\n\t\n \t \n\t# comment\n\t", "x")]
    [InlineData("{\n\t\"a\":\n\t\t\"x\"\n}", "x")]
    [InlineData("a: \"x\n\ty\"\n", "x y")]
    [InlineData("a:\tx\n", "x")]
    [InlineData("a: x\n---\n", "x")]
    [InlineData("---\n---\na: x\n---\n# comment\n", "x")]
    [InlineData("a: x\n...\n", "x")]
    public void Read_WhiteLinesAndEmptyDocuments_MeanNothing(string text, string expected)
    {
        var findings = new FindingList();
        var map = Assert.IsType<YamlMap>(YamlText.Read("test.yaml", text, findings));

        Assert.Empty(findings.Sorted("test.yaml"));
        Assert.Equal(expected, Assert.IsType<YamlScalar>(Assert.Single(map.Entries).Value).Text);
    }

    [Theory]
    [InlineData("a:\n\tb: 1\n", "2:1 error CSMR0004: a tab indents this line; use spaces")]
    [InlineData("a:\n  b: 1\n  \tc: 1\n", "3:3 error CSMR0004: a tab indents this line; use spaces")]
    [InlineData("a:\n  \tb: 1\n", "2:3 error CSMR0004: a tab indents this line; use spaces")]
    [InlineData("a:\n\t- 1\n", "2:1 error CSMR0004: a tab indents this line; use spaces")]
    [InlineData("a:\n  \t- 1\n", "2:3 error CSMR0004: a tab indents this line; use spaces")]
    [InlineData("\n```yaml\na: 1\n```\n", "2:1 error CSMR0003: this is not YAML: a block of Markdown starts here; remove the line '```yaml', and the line that ends the block")]
    [InlineData("a: 1\n```\n", "2:1 error CSMR0003: this is not YAML: a block of Markdown starts here; remove the line '```', and the line that ends the block")]
    [InlineData("a: 1\n---\nb: 1\n", "2:1 error CSMR0008: a second document starts here; put each manifest into its own file")]
    [InlineData("a\0:\0 \0001\0", "1:1 error CSMR0010: the file is in UTF-16 without a byte order mark; save the file as UTF-8")]
    [InlineData("> a: 1\n> b: 1\n", "1:1 error CSMR0003: this is not YAML: the line has the mark of a quoted reply; remove '> ' from the start of each line")]
    [InlineData("a: 1\n<<<<<<< HEAD\nb: 1\n=======\nb: 2\n>>>>>>> main\n", "2:1 error CSMR0003: this is not YAML: the line has a mark of a merge conflict; keep one of the two versions, and remove the marks")]
    [InlineData("a:\n  - b: 1\n  \u2022 c: 1\n", "3:3 error CSMR0003: this is not YAML: the line starts with a bullet or a long dash; start the items of a list with '- '")]
    [InlineData("a:\n  b:\n    \u2022 c: 1\n      d: 1\n    - c: 2\n", "3:5 error CSMR0003: this is not YAML: the line starts with a bullet or a long dash; start the items of a list with '- '")]
    [InlineData("a: 1\n\u001a", "2:1 error CSMR0003: this is not YAML: the text contains a control character (U+001A) here; remove it")]
    [InlineData("a: *important*\n", "1:4 error CSMR0005: aliases are not allowed: *important*; repeat the value; if a text starts with '*', put it in quotes")]
    public void Read_WhatIsWrong_IsNamed(string text, string expected)
    {
        var findings = new FindingList();
        YamlText.Read("test.yaml", text, findings);

        Assert.Equal([$"test.yaml:{expected}"], findings.Sorted("test.yaml").Select(static finding => finding.ToString()));
    }

    [Theory]
    [InlineData("a: Puts: x\n", "put a text that contains ': ' in quotes")]
    [InlineData("a: @all\n", "put a text that starts with '@', '%' or '`' in quotes")]
    [InlineData("a: \"C:\\path\"\n", "write the backslash twice, or put the text in single quotes")]
    [InlineData("a: [old] puts\nb: 1\n", "start all keys of a map in the same column, and put a text with quotes or brackets in quotes as a whole")]
    public void Read_TextThatNeedsQuotes_IsToldSo(string text, string remedy)
    {
        var findings = new FindingList();
        YamlText.Read("test.yaml", text, findings);

        Assert.Equal([remedy], findings.Sorted("test.yaml").Select(static finding => finding.Remedy));
    }

    /// <summary>YAML 1.2 takes them for characters like others; web pages and chats put them in place of line ends.</summary>
    [Theory]
    [InlineData("a: x\u2028y\nb: 1\n", "line separator (U+2028)")]
    [InlineData("a: x\u0085y\nb: 1\n", "line separator (U+0085)")]
    public void Read_LineSeparatorInAText_IsASpaceAndAnError(string text, string name)
    {
        var findings = new FindingList();
        var map = Assert.IsType<YamlMap>(YamlText.Read("test.yaml", text, findings));

        Assert.Equal("x y", Assert.IsType<YamlScalar>(map.Entries[0].Value).Text);
        Assert.Equal(
            [$"test.yaml:1:5 error CSMR2010: the text contains a {name} here; type an ordinary space, or end the line with Enter"],
            findings.Sorted("test.yaml").Select(static finding => finding.ToString()));
    }

    /// <summary>Copied from a web page: what stands for a space is none.</summary>
    [Theory]
    [InlineData("a:\n\u00a0\u00a0b: 1\n", "2:1 error CSMR2010: the text contains a no-break space (U+00A0) here; type an ordinary space, or remove it")]
    [InlineData("a: {b:\u00a01}\n", "1:7 error CSMR2010: the text contains a no-break space (U+00A0) here; type an ordinary space, or remove it")]
    [InlineData("a: 1\nb:\u00a01\n", "2:3 error CSMR0003: this is not YAML: the text contains a no-break space (U+00A0) here; type an ordinary space, or remove it")]
    [InlineData("a: 1\n\u200bb: 1\n", "2:1 error CSMR2010: the text contains a zero-width space (U+200B) here; type an ordinary space, or remove it")]
    [InlineData("a: \"x\u000by\"\n", "1:6 error CSMR2010: the text contains a control character (U+000B) here; remove it")]
    public void Read_CharacterThatNobodySees_IsNamedWithItsPlace(string text, string expected)
    {
        var findings = new FindingList();
        YamlText.Read("test.yaml", text, findings);

        Assert.Contains($"test.yaml:{expected}", findings.Sorted("test.yaml").Select(static finding => finding.ToString()));
    }

    [Theory]
    [InlineData("a: 10\u00a0000 euros\n")]
    [InlineData("a: \"\u00a0quoted\\v\"\n")]
    [InlineData("a: \u0645\u0631\u062d\u0628\u0627\u200f\n")]
    public void Read_SuchCharactersInATextThatIsMeant_AreNoError(string text)
    {
        var findings = new FindingList();
        YamlText.Read("test.yaml", text, findings);

        Assert.Empty(findings.Sorted("test.yaml"));
    }

    [Fact]
    public void ReadAll_EndlessFile_IsLeftWhereItIsTooLarge()
    {
        var findings = new FindingList();
        var text = YamlText.ReadAll(new EndlessReader());

        Assert.InRange(text.Length, YamlText.BytesMax + 1, 2 * YamlText.BytesMax);
        Assert.Null(YamlText.Read("test.yaml", text, findings));
        Assert.Equal("CSMR0002", Assert.Single(findings.Sorted("test.yaml")).Code.Id);
    }

    [Theory]
    [InlineData("a\u001b[31m\r\n\u202eb", @"a\u001b[31m\r\n\u202eb")]
    [InlineData("Grüße 👩‍💻 \\n", "Grüße 👩‍💻 \\n")]
    public void Visible_OnlyWhatActsOrHides_IsEscaped(string text, string expected) => Assert.Equal(expected, VisibleText.Escape(text));

    [Fact]
    public void Visible_HalfACharacter_IsEscaped() => Assert.Equal(@"a\ud83db", VisibleText.Escape($"a{"👩"[0]}b"));

    private sealed class EndlessReader : TextReader
    {
        public override int Read(char[] buffer, int index, int count)
        {
            Array.Fill(buffer, '#', index, count);
            return count;
        }
    }
}
