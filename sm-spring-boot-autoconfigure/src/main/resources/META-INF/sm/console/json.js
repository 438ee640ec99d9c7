// Values and payloads stay text from the server to the screen and back. Parsing and writing them would round a 64-bit id,
// and turn 19.90 into 19.9.
const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|\{\}|\[\]|[{}[\],:]|\s+/g;

// Without a limit, the indentation of a deeply nested value would be far larger than the value.
const MAX_DEPTH = 16;

function isJson(text) {
  try {
    JSON.parse(text);
    return true;
  }
  catch {
    return false;
  }
}

// The store escapes each half of an emoji. The pattern also consumes all other escapes, so that it never begins inside one.
export const withEmoji = (text) => text.replace(/\\u[dD][89abAB][\da-fA-F]{2}\\u[dD][c-fC-F][\da-fA-F]{2}|\\./g, (escape) => (escape.length > 2 ? JSON.parse(`"${escape}"`) : escape));

// Changes only the white space between tokens, and the spelling of emoji. Text that is cut or damaged keeps its white space.
export function indented(json) {
  const text = withEmoji(json);
  let depth = 0;
  const newLine = (change) => {
    depth += change;
    return `\n${'  '.repeat(Math.min(depth, MAX_DEPTH))}`;
  };
  return !isJson(text) ? text : text.replace(TOKEN, (token) => {
    switch (token) {
      case '{': case '[': return token + newLine(1);
      case '}': case ']': return newLine(-1) + token;
      case ',': return token + newLine(0);
      case ':': return ': ';
      default: return token.trim();
    }
  });
}
