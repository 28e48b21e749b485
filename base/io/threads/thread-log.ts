// The log of a thread. The main thread writes its lines, so that the file and the level exist once.

import type { Log } from '../log.ts'
import { type Link, topic } from './link.ts'
import { receivedError, type SentError, sentError } from './sent-error.ts'
import type { ThreadGroup } from './thread-group.ts'

const levels = ['debug', 'info', 'warn', 'error'] as const
type Level = (typeof levels)[number]

const line = topic<{ level: Level; json: string; error: SentError | undefined; text: string }>('log.line')
const enabledLevels = topic<readonly Level[]>('log.levels')

export function shareLog(group: ThreadGroup, log: Log): Disposable {
  const enabled = (): Level[] => levels.filter(level => log.isLevelEnabled(level))
  const onChange = (): void => void group.broadcast(enabledLevels, enabled())
  group.each(link => link.send(enabledLevels, enabled()))
  group.handle(line, ({ level, json, error, text }) =>
    log[level]({ ...JSON.parse(json), ...(error && { err: receivedError(error) }) }, text),
  )
  log.on('level-change', onChange)
  return { [Symbol.dispose]: () => void log.removeListener('level-change', onChange) }
}

/** The result has only the methods of the four levels. */
export function openThreadLog(link: Link): Log {
  let enabled: readonly Level[] = levels
  link.handle(enabledLevels, given => {
    enabled = given
  })
  const write = (level: Level, first: string | Readonly<Record<string, unknown>>, text = ''): void => {
    if (!enabled.includes(level)) return
    const { err, ...fields } = typeof first === 'string' ? { err: undefined } : first
    link.send(line, {
      level,
      json: JSON.stringify(fields, (_, value) => (typeof value === 'bigint' ? `${value}` : value)),
      error: err === undefined ? undefined : sentError(err),
      text: typeof first === 'string' ? first : text,
    })
  }
  return Object.fromEntries(levels.map(level => [level, write.bind(undefined, level)])) as unknown as Log
}
