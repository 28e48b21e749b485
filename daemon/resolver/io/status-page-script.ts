// The script of the resolver's page (`../status-page.ts`), as the browser gets it. It reads /status each second and
// draws it. Names of others are only inserted as text.

export const pageScript = `
const at = id => document.getElementById(id)
const make = (tag, text, className) => {
  const element = document.createElement(tag)
  if (text !== undefined) element.textContent = text
  if (className) element.className = className
  return element
}
const count = value => value.toLocaleString('en')
const percent = (part, whole) => whole === 0 ? '–' : Math.round(100 * part / whole) + ' %'
const ms = value => value === null ? 'no answer' : (value < 10 ? value.toFixed(1) : Math.round(value)) + ' ms'
const plain = name => name.length > 1 ? name.replace(/\\.$/, '') : name
const age = at => {
  const s = Math.max(0, Math.round((Date.now() - at) / 1000))
  return s < 100 ? s + ' s' : s < 6000 ? Math.round(s / 60) + ' min' : Math.round(s / 3600) + ' h'
}

// A column is [title, class], a cell is a text or [text, class].
const table = (id, columns, rows, none) => {
  const element = at(id)
  if (rows.length === 0) return element.replaceChildren(make('p', none, 'none'))
  const whole = make('table')
  const head = make('tr')
  head.append(...columns.map(([title, className]) => make('th', title, className)))
  whole.append(head, ...rows.map(cells => {
    const row = make('tr')
    row.append(...cells.map((cell, i) => {
      const [text, className] = [cell].flat()
      return make('td', text, [columns[i][1], className].filter(Boolean).join(' '))
    }))
    return row
  }))
  element.replaceChildren(whole)
}

const drawFigures = ({ statistics, cache }) => {
  const { queries, cached, blocked, failed, perSecond } = statistics
  const rate = perSecond.slice(-10).reduce((sum, n) => sum + n, 0) / 10
  const figures = [
    [rate < 10 ? rate.toFixed(1) : count(Math.round(rate)), 'queries per second'],
    [count(queries), 'queries'],
    [percent(cached, queries), 'from the cache'],
    [count(blocked), 'blocked'],
    [count(failed), 'failed'],
    [count(cache.entries), 'cached answers, ' + Math.ceil(cache.bytes / 1024).toLocaleString('en') + ' kB'],
  ]
  at('figures').replaceChildren(...figures.map(([value, what]) => {
    const box = make('div')
    box.append(make('b', value), make('span', what))
    return box
  }))
}

const drawChart = perSecond => {
  const most = Math.max(1, ...perSecond)
  const svg = at('chart')
  svg.setAttribute('viewBox', '0 0 ' + perSecond.length + ' 100')
  svg.replaceChildren(...perSecond.flatMap((value, x) => {
    if (value === 0) return []
    const bar = document.createElementNS('http://www.w3.org/2000/svg', 'rect')
    const height = Math.max(1.5, 100 * value / most)
    const sizes = { x, y: 100 - height, width: .8, height }
    for (const name in sizes) bar.setAttribute(name, sizes[name])
    return [bar]
  }))
  at('most').textContent = 'at most ' + count(most) + ' per second'
}

const drawNetwork = ({ network, addresses }) => {
  at('network').hidden = at('nearest').hidden = network === null
  if (network === null) return
  const [host, port] = addresses[0].split(/:(?=\\d+$)/)
  at('suffix').textContent = 'Names of .' + network.suffix
  const columns = [['name'], ['proof'], ['source', 'optional'], ['nearest edge'], ['proved', 'optional']]
  const rows = network.names.map(({ name, isRegistered, block, source, edge, provedAt }) => [
    name,
    [(isRegistered ? 'proved' : 'proved that nobody holds it') + ', block ' + count(block), 'good'],
    source,
    edge === null ? (isRegistered ? 'none' : '–') : edge.address + ', ' + ms(edge.rttMs),
    age(provedAt) + ' ago',
  ])
  table('names', columns, rows, 'No query yet. Try: dig @' + host + ' -p ' + port + ' welcome.' + network.suffix)
  const edges = network.edges.map(({ address, rttMs, isLiar }) => [
    isLiar ? [address + ' sent wrong data', 'bad'] : address,
    [ms(rttMs), rttMs === null ? 'bad' : ''],
  ])
  table('edges', [['edge'], ['round trip', 'number']], edges, 'No edge was measured yet.')
}

const drawLists = ({ upstreams, statistics, lists }) => {
  at('files').hidden = lists.length === 0
  const files = lists.map(({ file, kind, names, ignored }) => [
    '--' + kind + ' ' + file, count(names), [count(ignored), ignored > 0 && names === 0 ? 'bad' : ''],
  ])
  table('lists', [['file'], ['names', 'number'], ['lines ignored', 'number']], files, '')
  const servers = upstreams.map(({ server, ms: took, failures }) => [
    server, ms(took), [count(failures), failures > 0 ? 'bad' : ''],
  ])
  table('upstreams', [['server'], ['response', 'number'], ['time-outs', 'number']], servers, 'None was asked yet.')
  const blocked = statistics.topBlocked.map(({ name, list, count: times }) => [
    plain(name), list.replace(/^blocked by /, ''), count(times),
  ])
  table('blocked', [['name'], ['reason', 'optional'], ['times', 'number']], blocked, 'Nothing was blocked.')
  at('log').hidden = statistics.log.length === 0
  const queries = statistics.log.slice(0, 25).map(({ name, type, client, rcode, security, source, tookMs }) => [
    plain(name) + ' ' + type + (client && ' from ' + client),
    [rcode + ', ' + security, /^(secure|proved)$/.test(security) ? 'good' : rcode === 'SERVFAIL' ? 'bad' : ''],
    source,
    ms(tookMs),
  ])
  table('queries', [['query'], ['answer'], ['source', 'optional'], ['took', 'number']], queries, '')
}

// Shown while no name can be looked up, and in the mode for the log-in page of a network.
const drawLogIn = ({ logIn, problem }) => {
  const element = at('login')
  element.hidden = logIn === null && problem === null
  const [text, button] = element.children
  text.textContent = logIn === null
    ? 'Does this network have a log-in page?'
    : 'Until ' + new Date(logIn.until).toLocaleTimeString([], { timeStyle: 'short' }) + ', ' + logIn.servers.join(', ')
      + ' of this network answers, and nothing is validated.'
  button.textContent = logIn === null ? 'Let the network answer for 10 minutes' : 'Validate again'
  button.onclick = () => fetch('/login?minutes=' + (logIn === null ? 10 : 0), { method: 'POST' })
}

const update = async () => {
  try {
    const state = await (await fetch('/status')).json()
    at('where').textContent = 'DNS at ' + state.addresses.join(', ') + ' for ' + age(state.startedAt)
    at('problem').hidden = state.problem === null
    at('problem').textContent = 'Names cannot be looked up: ' + state.problem + '.'
    drawLogIn(state)
    drawFigures(state)
    drawChart(state.statistics.perSecond)
    drawNetwork(state)
    drawLists(state)
  } catch {
    at('where').textContent = 'The resolver does not answer. Is it still running?'
  }
  setTimeout(update, 1000)
}
update()
`
