// Parses command lines without running them. Importing this file disables the actions of the program.

import assert from 'node:assert/strict'
import type { Command } from 'commander'
import { program } from '../../cli/program.ts'

class Reached {
  readonly command: Command
  constructor(command: Command) {
    this.command = command
  }
}

program.hook('preAction', (_, command) => {
  throw new Reached(command)
})

export async function commandFor(args: readonly string[]): Promise<Command> {
  const ending = await program.parseAsync(args, { from: 'user' }).catch(error => error)
  assert.ok(ending instanceof Reached, `inxt ${args.join(' ')}: ${ending}`)
  return ending.command
}
