/**
 * Converts JSON that has comments and trailing commas to plain JSON. The comments and trailing commas are replaced with
 * spaces, so that line and column numbers stay the same. Pure.
 */

const TOKEN =
  /"(?:[^"\\\n]|\\.)*"?|\/\/[^\r\n]*|\/\*[^]*?(?:\*\/|$)|,(?=(?:\s|\/\/[^\r\n]*(?:[\r\n]|$)|\/\*[^*]*(?:\*(?!\/)[^*]*)*\*\/)*[\]}])/g

export function withoutComments(text: string): string {
  return text.replaceAll(TOKEN, (token) => (token.startsWith('"') ? token : token.replaceAll(/[^\r\n]/g, ' ')))
}
