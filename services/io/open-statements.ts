// Connects the table of signed statements (services/statement-table.ts) to the data folder and to the other edges.

import { join } from 'node:path'
import { realClock } from '../../base/io/clock.ts'
import { startInterval } from '../../base/io/interval.ts'
import { realRandom } from '../../base/io/secure-random.ts'
import { openStateFile } from '../../base/io/state-file.ts'
import { runInSlices } from '../../base/io/yield.ts'
import { openJsonRequests } from '../../overlay/io/json-requests.ts'
import type { StorageContext } from '../edge-context.ts'
import type { Network } from '../live-network.ts'
import { StatementExchange, statementMessages, tickMs } from '../statement-exchange.ts'
import { type OpenTableFile, StatementTable } from '../statement-table.ts'

export interface StatementPart extends Pick<StatementExchange, 'open' | 'compareSoon'> {
  /** Call it when all kinds are open. Statements also end by dates, so none is deleted while the clock is wrong. */
  start(isClockRight: () => boolean): void
}

const pruneMs = 30_000

export function tableFiles({
  folder,
  log,
  stack,
  damage,
}: Pick<StorageContext, 'damage' | 'folder' | 'log' | 'stack'>): OpenTableFile {
  return async (name, codec) => {
    // The URL of a webhook is a secret.
    const file = await openStateFile(join(folder, name), { ...codec, damage, mode: 0o600 }, log)
    stack.defer(() => file.close())
    return file
  }
}

/** Call it long before the HTTP port opens. Until then, other edges cannot exchange statements with this one. */
export function openStatements(context: StorageContext, network: Network, isPrivate: boolean): StatementPart {
  const { log, stack } = context
  const onBug = (err: unknown): void => log.error({ err }, 'exchanging statements failed because of a bug')
  const table = new StatementTable({
    openFile: tableFiles(context),
    damage: context.damage,
    isRegistered: label => network.name(label) !== undefined,
  })
  const exchange: StatementExchange = new StatementExchange({
    table,
    peers: { self: network.overlay.peer, members: network.members, nearest: network.nearest },
    ask: openJsonRequests(network.overlay.channel, log, {
      ...statementMessages,
      name: 'statements',
      timeoutMs: 10_000,
      answer: (request, from) => exchange.answer(request, from),
    }),
    trustsEdges: isPrivate,
    clock: realClock,
    random: realRandom,
    onBug,
  })
  network.onChain(({ labels }) => void exchange.namesChanged(labels).catch(onBug))
  return {
    open: kind => exchange.open(kind),
    compareSoon: () => exchange.compareSoon(),
    start(isClockRight) {
      const prune = async (): Promise<void> => {
        if (isClockRight()) await runInSlices(table.prune())
      }
      const pauseMs = (): number => (network.registered().length === 1 ? 2 * tickMs : tickMs)
      stack.defer(startInterval(pauseMs, () => exchange.tick(), onBug))
      stack.defer(startInterval(pruneMs, prune, onBug))
    },
  }
}
