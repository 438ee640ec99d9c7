const room = new URLSearchParams(location.search).get("room") ?? "lobby";
const url = (path) => new URL(path, location.origin + location.pathname);
const api = `rooms/${encodeURIComponent(room)}`;
const byId = (id) => document.getElementById(id);
const show = (id, text) => byId(id).textContent = text;
const newId = () => Math.floor(Math.random() * Number.MAX_SAFE_INTEGER);

const unconfirmed = new Map(); // our moves that the room has not sent back yet, by id
let seen = 0;
let socket;
let me;

function connect() {
  socket = new WebSocket(url(`play/${encodeURIComponent(room)}/${seen}`).href.replace("http", "ws"));
  socket.onopen = () => {
    document.body.className = "live";
    show("connection", "Live");
    unconfirmed.forEach((text, id) => send(id, text));
  };
  socket.onmessage = (event) => onMove(JSON.parse(event.data));
  socket.onclose = () => {
    document.body.className = "";
    show("connection", "Reconnecting…");
    // a random delay keeps the clients of a crashed instance from reconnecting together
    setTimeout(connect, 200 + Math.random() * 1000);
  };
}

// A move that cannot be sent now stays unconfirmed, and is sent after the next connect.
function send(number, text) {
  if (socket?.readyState === WebSocket.OPEN) socket.send(JSON.stringify({ number, text }));
}

function onMove({ number, text, player, id }) {
  if (number > seen + 1) {
    byId("moves").append(element("li", "gap", `Lines ${seen + 1} to ${number - 1} are no longer stored`));
  }
  seen = number;
  if (player === me) unconfirmed.delete(id);
  byId("moves").append(line(player, `#${number}`, text));
  showUnconfirmed();
}

async function get(path) {
  const response = await fetch(url(path));
  if (!response.ok) throw new Error(`${path} failed with status ${response.status}`);
  return response.json();
}

async function refresh() {
  try {
    const view = await get(api);
    me = view.player;
    if (!socket) connect();
    show("owner", view.owner);
    showPlayers(await get(`${api}/players`));
  } catch (error) {
    console.warn(error);
    show("owner", "unknown");
    showPlayers([]);
  }
  setTimeout(refresh, 1000);
}

function showPlayers(players) {
  byId("players").replaceChildren(...players.map((player) => element("li", "", element("span", "", player),
    player === me ? element("small", "", "you") : "")));
}

function showUnconfirmed() {
  byId("unconfirmed").replaceChildren(...[...unconfirmed.values()].map((text) => line(me, "sending…", text)));
}

function line(player, note, text) {
  return element("li", player === me ? "mine" : "", element("small", "", `${player} · ${note}`), element("p", "", text));
}

function element(tag, className, ...children) {
  const created = Object.assign(document.createElement(tag), { className });
  created.append(...children);
  return created;
}

byId("say").onsubmit = (event) => {
  event.preventDefault();
  const id = newId();
  unconfirmed.set(id, event.target.elements.text.value);
  send(id, unconfirmed.get(id));
  event.target.reset();
  showUnconfirmed();
};

show("room", room);
show("host", location.host);
refresh();
