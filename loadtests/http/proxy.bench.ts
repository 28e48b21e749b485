// A site of `inxt proxy` on three edges: its pages beside 10,000 open requests, a purge, and an origin that is back.
//
//     npm run bench -- proxy [--json]
//
// Long polls and event streams arrive over HTTP/2, a hundred on each connection. A WebSocket takes two descriptors of
// the edge, so there are fewer of them if the limit on open files is below 21,000. Each page comes from the origin.

import { execFile, execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { createServer, get } from 'node:http'
import { connect as connectHttp2 } from 'node:http2'
import { type AddressInfo, connect } from 'node:net'
import { promisify } from 'node:util'
import { delay } from '../../base/io/clock.ts'
import { type Devnet, onDevnet } from '../../test/harness/launcher.ts'
import { inxtPath } from '../../test/harness/processes.ts'
import { residentMb } from '../server-process.ts'

type Edge = Devnet['edges'][number]
/** Opens a hundred requests from this address. `onEnd` is called for each one that ends. Returns what closes them. */
type Open = (edge: Edge, localAddress: string, onEnd: () => void) => () => void

const host = 'front.inxt'
const batch = 100
const filesMax = Number(execFileSync('sh', ['-c', 'ulimit -n'])) || Infinity
const upgrade = 'Connection: Upgrade\r\nUpgrade: websocket\r\n'

let arrived = 0
const origin = createServer(({ url }, to) => {
  if (url === '/page') return void to.setHeader('Cache-Control', 'no-store').end('A page')
  arrived++
  if (url!.startsWith('/events')) to.setHeader('Content-Type', 'text/event-stream').write('data: 1\n\n')
}).on('upgrade', (_, socket) => {
  arrived++
  socket.on('error', () => {}).on('end', () => socket.destroy())
  socket.resume().write(`HTTP/1.1 101 Switching Protocols\r\n${upgrade}\r\n`)
})

const requests =
  (path: string): Open =>
  ({ address, httpPort }, localAddress, onEnd) => {
    const createConnection = () => connect({ host: address, port: httpPort, localAddress })
    const session = connectHttp2(`http://${host}`, { createConnection }).on('error', () => {})
    for (let i = 0; i < batch; i++) {
      const stream = session.request({ ':path': `${path}?user=${localAddress}-${i}` })
      stream.on('error', () => {}).on('close', onEnd)
      stream.resume()
    }
    return () => session.destroy()
  }

const webSockets: Open = ({ address, httpPort }, localAddress, onEnd) => {
  const key = 'Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n'
  const sockets = Array.from({ length: batch }, () =>
    connect({ host: address, port: httpPort, localAddress }),
  )
  for (const socket of sockets) {
    socket.on('error', () => {}).on('close', onEnd)
    socket.resume().write(`GET /socket HTTP/1.1\r\nHost: ${host}\r\n${upgrade}${key}\r\n`)
  }
  return () => {
    for (const socket of sockets) socket.destroy()
  }
}

async function pageStatus({ address, httpPort }: Edge): Promise<number> {
  const [response] = await once(
    get({ host: address, port: httpPort, path: '/page', headers: { host } }),
    'response',
  )
  await once(response.resume(), 'end')
  return response.statusCode
}

const tenths = (value: number): number => Math.round(10 * value) / 10

async function pages(edge: Edge) {
  const times: number[] = []
  let failed = 0
  for (let i = 0; i < 500; i++) {
    const startedAt = performance.now()
    if ((await pageStatus(edge)) !== 200) failed++
    times.push(performance.now() - startedAt)
  }
  times.sort((a, b) => a - b)
  return {
    failed,
    medianMs: tenths(times[250]!),
    p99Ms: tenths(times[495]!),
    edgeMb: Math.round(residentMb(edge)),
  }
}

async function pagesBeside(edge: Edge, open: Open, count: number) {
  let ended = 0
  arrived = 0
  const closers: (() => void)[] = []
  for (let i = 1; i * batch <= count; i++) {
    closers.push(open(edge, `127.9.${i}.1`, () => ended++))
    while (arrived + ended < i * batch) await delay(5)
  }
  const figures = await pages(edge)
  const stillOpen = closers.length * batch - ended
  for (const close of closers) close()
  return { open: stillOpen, ...figures }
}

async function originBackMs(edge: Edge, port: number): Promise<number> {
  origin.close().closeAllConnections()
  for (const endsAt = performance.now() + 10_000; performance.now() < endsAt; await delay(50))
    await pageStatus(edge)
  await once(origin.listen(port, '127.0.0.1'), 'listening')
  const startedAt = performance.now()
  while ((await pageStatus(edge)) !== 200) await delay(20)
  return Math.round(performance.now() - startedAt)
}

async function measure({ folder, edges }: Devnet): Promise<void> {
  const inxt = async (...words: string[]) => {
    const { stdout } = await promisify(execFile)(process.execPath, [
      inxtPath,
      ...words,
      '--data',
      folder,
      '--json',
    ])
    return JSON.parse(stdout)
  }
  await once(origin.listen({ host: '127.0.0.1', port: 0, backlog: 4096 }), 'listening')
  const { port } = origin.address() as AddressInfo
  await inxt('proxy', 'front', `http://127.0.0.1:${port}`)
  const [first, second, third] = edges as [Edge, Edge, Edge]
  for (const edge of edges) await pages(edge)
  const purgeMs: number[] = []
  for (let i = 0; i < 3; i++) purgeMs.push((await inxt('purge', 'front', '--all')).ms)
  const backMs = await originBackMs(first, port)
  const beside = {
    nothing: { open: 0, ...(await pages(first)) },
    longPolls: await pagesBeside(first, requests('/poll'), 10_000),
    eventStreams: await pagesBeside(second, requests('/events'), 10_000),
    webSockets: await delay(3000).then(() =>
      pagesBeside(third, webSockets, Math.min(10_000, filesMax / 2 - 500)),
    ),
  }
  origin.close().closeAllConnections()
  if (process.argv.includes('--json'))
    return console.log(JSON.stringify({ beside, purgeMs, originBackMs: backMs }))
  console.table(beside)
  console.log(
    `  purges at three edges: ${purgeMs.join(', ')} ms; an origin that is back is used after ${backMs} ms`,
  )
}

const ports = ['--dns-port', '5393', '--http-port', '8093', '--https-port', '8493', '--overlay-port', '4094']
await onDevnet(
  ['--edges', '3', '--no-examples', '--network', '79', ...ports, '--chain-port', '8593'],
  measure,
)
