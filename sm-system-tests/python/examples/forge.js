// Posts one request in each way that a page of another origin has. incident.py runs this as the body of a function.
const [url, request] = arguments;
const json = JSON.stringify(request);
const withQuery = `${url}?${new URLSearchParams(request)}`;
const create = (tag, properties) => Object.assign(document.createElement(tag), properties);

const post = (target, options) => fetch(target, { method: 'POST', credentials: 'include', ...options }).catch(() => null);

async function submit(action, enctype, fields) {
  const frame = create('iframe', { name: crypto.randomUUID() });
  const form = create('form', { method: 'POST', action, enctype, target: frame.name });
  form.append(...Object.entries(fields).map(([name, value]) => create('input', { name, value })));
  document.body.append(frame, form);
  await new Promise((loaded) => {
    frame.onload = loaded;
    // an answer that the browser takes for a download loads nothing
    setTimeout(loaded, 2000);
    form.submit();
  });
}

await Promise.all([
  post(withQuery, { mode: 'no-cors' }),
  post(url, { mode: 'no-cors', body: json }),
  post(url, { mode: 'no-cors', body: new Blob([json]) }), // has no Content-Type
  post(url, { body: json, headers: { 'Content-Type': 'application/json', 'X-Sm-Console': '1' } }),
  submit(withQuery, 'application/x-www-form-urlencoded', {}),
  submit(url, 'application/x-www-form-urlencoded', request),
  submit(url, 'multipart/form-data', request),
  submit(url, 'text/plain', { [`${json.slice(0, -1)},"rest":"`]: '"}' }), // name=value is valid JSON
]);
document.body.replaceChildren();
