// Reads the worked examples of a guide, and compares their output with that of the real commands. An example is a
// `console` block, in which each line that begins with `$ ` is a command, and the lines below it are its output.
// As in a shell, a backslash continues a command on the next line.

import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'

export interface Step {
  readonly command: string
  /** Undefined for the lines of an `sh` block, which shows no output. */
  readonly output?: string
}

/** Returns the commands of a page of docs/, or of one of its sections. */
export async function stepsIn(page: string, section?: string): Promise<Step[]> {
  return (await blocksIn(page, section)).flat()
}

/** Returns the same commands as `stepsIn`, with one list for each block. */
export async function blocksIn(page: string, section?: string): Promise<Step[][]> {
  const text = await readFile(join(import.meta.dirname, '../../docs', page), 'utf8')
  const part = section ? (text.split(/^#+ /m).find(one => one.startsWith(`${section}\n`)) ?? '') : text
  // The examples in a numbered list are indented.
  const unindented = part.replaceAll(/^ {3}```console\n.*?```$/gms, block => block.replaceAll(/^ {3}/gm, ''))
  const blocks = [...unindented.matchAll(/^```(sh|console)\n(.*?)^```/gms)].map(
    ([, kind, block = '']): Step[] =>
      kind === 'sh'
        ? block
            .trim()
            .split('\n')
            .map(command => ({ command }))
        : [...block.matchAll(/^\$ ((?:.*\\\n)*.*)\n((?:(?!\$ ).*\n)*)/gm)].map(
            ([, command = '', output = '']) => ({
              command,
              output,
            }),
          ),
  )
  assert.ok(blocks.flat().length > 0, `${page} has no commands in "${section}"`)
  return blocks
}

/** Empty lines and repeated spaces are ignored. "…" matches any text in a line, or any lines if it stands alone. */
export function assertOutput({ command, output }: Step, actual: string): void {
  if (output === undefined) return
  const linesOf = (text: string): string[] =>
    text
      .split('\n')
      .map(line => line.trim().replaceAll(/ +/g, ' '))
      .filter(Boolean)
  const pattern = linesOf(output).map(line =>
    line === '…' ? '(.*\n)*' : `${line.replaceAll(/[.*+?^$|()[\]{}\\]/g, '\\$&').replaceAll('…', '.*')}\n`,
  )
  const text = linesOf(actual).map(line => `${line}\n`)
  assert.match(text.join(''), new RegExp(`^${pattern.join('')}$`), `$ ${command}\n${actual}`)
}
