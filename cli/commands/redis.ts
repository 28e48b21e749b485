// `inxt redis`: the addresses under which programs use the values of a site by the Redis protocol.

import { edgeApi } from '../../base/api/edge.ts'
import { Fault } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { encodePassword, passwordText } from '../../services/cache/redis-password.ts'
import { type AccountOptions, findEdges, openChainFor } from '../open-chain.ts'
import { siteLabel } from '../project.ts'
import { createTerminal, printJson } from '../terminal.ts'

const daysMax = 365
const dayS = 86_400

export async function redis(
  typed: string | undefined,
  options: AccountOptions & { json: boolean; days: number; tls: boolean },
): Promise<void> {
  if (options.days < 1 || options.days > daysMax)
    throw new Fault('input/invalid', `--days must be from 1 to ${daysMax}, not ${options.days}`)
  const name = await siteLabel(typed)
  const { edges, suffix } = await findEdges(options)
  const reports = await Promise.all(
    edges.map(edge => callEdge(edge, edgeApi.status, { timeoutMs: 3000 }).catch(() => undefined)),
  )
  const ports = reports.flatMap(status => (status?.redisPort ? [{ ...status, port: status.redisPort }] : []))
  if (ports.length === 0) {
    throw new Fault('net/unreachable', 'no edge of this network accepts Redis clients', {
      hint: 'Operators switch it on with the setting redis.port.',
    })
  }
  await using chain = await openChainFor(options)
  const untilAt = 1000 * (Math.floor(Date.now() / 1000) + options.days * dayS)
  const signature = await (await chain.openWallet()).sign(passwordText(name, untilAt))
  const password = encodePassword(untilAt, signature)
  // The certificates of edges name the site.
  const places = options.tls
    ? new Set(ports.map(({ port }) => `${name}.${suffix}:${port}`))
    : ports.map(({ address, port }) => `${address}:${port}`)
  const scheme = options.tls ? 'rediss' : 'redis'
  const urls = Array.from(places, place => `${scheme}://${name}:${password}@${place}`)
  if (options.json) return printJson({ name, until: new Date(untilAt).toISOString(), urls })
  const terminal = createTerminal()
  for (const url of urls) terminal.line(url)
}
