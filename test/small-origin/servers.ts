// The origins of the suite, their name server, and nginx as the proxy to compare with.

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { rename, writeFile } from 'node:fs/promises'
import { connect, createServer, type Socket } from 'node:net'
import { join } from 'node:path'
import { delay } from '../../base/io/clock.ts'
import { sloppyResponses } from '../../edge/http1/testing-responses.ts'
import { must, python } from '../applications/origins.ts'
import { inxtPath, until } from '../harness/processes.ts'

export const nginxAddress = '127.0.0.80'
const resolverAddress = '127.0.0.53'
export const oneWayMs = 40
export const ttlS = 2
const queryMs = 3000

/** Origins by the label of their site. */
export const origins = {
  django: 'http://127.0.0.1:9000',
  distant: 'http://127.0.0.1:9002',
  sloppy: 'http://127.0.0.1:9003',
  moving: 'http://app.hoster.example:9004',
  shop: 'http://127.0.0.1:9005',
  dashboard: 'http://127.0.0.1:9006',
}

/** What an experienced operator sets for two workers. The other sites would lose their bursts and slow pages. */
const tuning = `limit_conn clients 4; limit_conn_log_level info; proxy_read_timeout 5s;
  proxy_cache_use_stale error timeout updating http_500 http_502 http_503 http_504;`

/** The process must have a network and a mount namespace of its own. */
export async function startServers(folder: string, stack: AsyncDisposableStack) {
  const start = async (host: string, port: number, program: string, words: readonly string[]) => {
    const child = spawn(program, words, { cwd: folder, stdio: ['ignore', 'ignore', 'inherit'] })
    const ended = once(child, 'exit')
    stack.defer(async () => void (child.kill() && (await ended)))
    await until(`${words.join(' ')} listens`, 60_000, () => once(connect(port, host).end(), 'connect'))
    return child
  }
  const gunicorn = (port: number, ...options: string[]) => {
    const site = [
      '--bind',
      `127.0.0.1:${port}`,
      '--chdir',
      import.meta.dirname,
      '--log-level=error',
      'small_site',
    ]
    return start('127.0.0.1', port, python, ['-B', '-m', 'gunicorn', '--workers', '2', ...options, ...site])
  }
  const serve = (host: string, port: number, accept: (socket: Socket) => void): void => {
    const server = createServer(socket => accept(socket.on('error', () => {}))).listen(port, host)
    stack.defer(() => void server.close())
  }
  let serial = 0
  const moveTo = async (address: string): Promise<void> => {
    const apex = `$TTL ${ttlS}\n. SOA ns. owner. ${++serial} 3600 600 86400 2\n. NS ns.\nns. A ${resolverAddress}`
    await writeFile(join(folder, 'next'), `${apex}\napp.hoster.example. A ${address}\n`)
    await rename(join(folder, 'next'), join(folder, 'root.zone'))
  }

  await moveTo('127.0.0.20')
  await writeFile(join(folder, 'resolv.conf'), `nameserver ${resolverAddress}\n`)
  await must('mount', ['--bind', join(folder, 'resolv.conf'), '/etc/resolv.conf'])
  const dns = [inxtPath, 'serve', 'dns', '.=root.zone', '--dns', `${resolverAddress}:53`]
  const resolver = await start(resolverAddress, 53, process.execPath, dns)
  await gunicorn(9000)
  await gunicorn(9001, '--threads', '4')
  serve('127.0.0.1', 9002, near => {
    const far = connect(9001, '127.0.0.1').on('error', () => {})
    passLate(near, far)
    passLate(far, near)
  })
  const shop = { state: 'up' as 'up' | 'hanging' | 'down' }
  serve('127.0.0.1', 9005, near => {
    if (shop.state === 'down') near.resetAndDestroy()
    else if (shop.state === 'hanging') near.resume()
    else near.pipe(connect(9000, '127.0.0.1').on('error', () => near.destroy())).pipe(near)
  })
  serve('127.0.0.1', 9003, socket =>
    socket.once('data', head => socket.end(Object.values(sloppyResponses)[Number(/\d+/.exec(`${head}`))]!)),
  )
  const queries = { open: 0, openMax: 0 }
  serve('127.0.0.1', 9006, socket =>
    socket.on('data', async () => {
      queries.openMax = Math.max(queries.openMax, ++queries.open)
      await delay(queryMs)
      queries.open--
      socket.write('HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\nrows')
    }),
  )
  for (const address of ['127.0.0.20', '127.0.0.21'])
    serve(address, 9004, socket =>
      socket.on('data', () => socket.write(`HTTP/1.1 200 OK\r\nContent-Length: 10\r\n\r\n${address}`)),
    )
  await writeFile(join(folder, 'nginx.conf'), nginxConfig())
  const startNginx = () =>
    start(nginxAddress, 80, '/usr/sbin/nginx', ['-p', folder, '-c', 'nginx.conf', '-e', 'stderr'])
  const nginx = await startNginx()
  const restartNginx = async (): Promise<void> => {
    nginx.kill()
    await once(nginx, 'exit')
    await startNginx()
  }
  return { resolver, moveTo, shop, queries, restartNginx }
}

function passLate(from: Socket, to: Socket): void {
  from.on('data', bytes => setTimeout(() => to.write(bytes), oneWayMs))
  from.on('close', () => setTimeout(() => to.end(), oneWayMs))
}

function nginxConfig(): string {
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
    one => `${one}_temp_path ${one};`,
  )
  const servers = Object.entries(origins).map(
    ([label, url]) => `server { listen ${nginxAddress}:80; server_name ${label}.inxt;
      location / { set $origin ${url}; proxy_pass $origin; ${label === 'shop' ? tuning : ''} } }`,
  )
  return `daemon off; user root; pid nginx.pid; events { worker_connections 4096; }
    http { access_log off; ${temporary.join(' ')} resolver ${resolverAddress};
      proxy_cache_path cache keys_zone=pages:1m; proxy_cache pages; limit_conn_zone $binary_remote_addr zone=clients:1m;
      proxy_cache_lock on; proxy_cache_lock_timeout 60s; proxy_cache_lock_age 60s;
      server { listen ${nginxAddress}:80 backlog=4096; }
      ${servers.join('\n')} }`
}
