// The log: one JSON object per line (pino), to a file or standard error. Lines are written synchronously, because an
// asynchronous destination loses the last ones before an exit.
//
// A line that cannot be written is dropped: a full disk, or a pipe that nobody reads, must not stop a server. Pino's
// own destination would stop it or wait.

import { closeSync, openSync, writeSync } from 'node:fs'
import { type Logger, pino } from 'pino'
import { printableJson, printableLines } from '../text/printable-text.ts'

export type Log = Logger

export interface LogOptions {
  readonly name: string
  readonly level?: string
  /** Without a file, or with an empty name, the log goes to standard error. */
  readonly file?: string
  /** Write human-readable lines instead of JSON. */
  readonly isForPeople?: boolean
}

export function createLog(options: LogOptions): Log {
  return openLog(options).log
}

export interface OpenLog {
  readonly log: Log
  /** Opens the file again after another program has renamed it, or opens another file. */
  reopen(file?: string): void
}

export function openLog({ name, level = 'info', file, isForPeople = false }: LogOptions): OpenLog {
  let path = file
  const open = (): number => (path ? openSync(path, 'a') : 2)
  let descriptor = open()
  const write = (line: string): void => {
    try {
      writeSync(descriptor, isForPeople ? sentenceOf(line) : printableJson(line))
    } catch {
      // dropped
    }
  }
  return {
    log: pino({ name, level, base: { name } }, { write }),
    reopen(file) {
      path = file ?? path
      const before = descriptor
      descriptor = open()
      if (before !== descriptor && before !== 2) closeSync(before)
    },
  }
}

function sentenceOf(line: string): string {
  const { level, msg, what } = JSON.parse(line) as { level: number; msg: string; what?: string }
  const kind = level >= pino.levels.values['error']! ? 'error' : 'warning'
  return `${printableLines(`${kind}: ${msg}${what === undefined ? '' : `: ${what}`}`)}\n`
}

export const silentLog: Log = pino({ level: 'silent' })
