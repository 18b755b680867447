/**
 * Turns JSON with comments and trailing commas into plain JSON. Both become blanks, so that lines and columns stay the
 * same. Pure.
 */

const TOKEN =
  /"(?:[^"\\\n]|\\.)*"?|\/\/[^\r\n]*|\/\*[^]*?(?:\*\/|$)|,(?=(?:\s|\/\/[^\r\n]*(?:[\r\n]|$)|\/\*[^*]*(?:\*(?!\/)[^*]*)*\*\/)*[\]}])/g

export function withoutComments(text: string): string {
  return text.replaceAll(TOKEN, (token) => (token.startsWith('"') ? token : token.replaceAll(/[^\r\n]/g, ' ')))
}
