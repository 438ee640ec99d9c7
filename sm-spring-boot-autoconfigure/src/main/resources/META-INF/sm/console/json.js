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

// Changes only the white space between tokens. Text that is cut or damaged stays as it is.
export function indented(text) {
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
