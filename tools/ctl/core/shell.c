#include "tools/ctl/core/shell.h"

#include "base/text.h"

const char *shell_word(const char *text)
{
    static const char harmless[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
                                   "%+,-./:=@_";
    static struct text words[SHELL_WORDS_MAX];
    static unsigned next;
    struct text *word = &words[next++ % SHELL_WORDS_MAX];
    text_clear(word);
    bool bare = text[0] != '\0' && text[strspn(text, harmless)] == '\0';
    if (bare && text[0] != '=') { /* zsh looks for a program then */
        text_append_str(word, str_from(text));
        return text_cstring(word);
    }
    text_append(word, "'", 1);
    for (const char *at = text; *at != '\0'; at++) {
        /* Nothing has a meaning between ' and ', but the quote itself: it stands outside, behind a backslash. */
        text_append_str(word, *at == '\'' ? STR_LITERAL("'\\''") : (struct str){at, 1});
    }
    text_append(word, "'", 1);
    return text_cstring(word);
}
