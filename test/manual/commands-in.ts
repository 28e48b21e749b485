// Reads the commands of a guide, for the tests that run them word for word.

import { stepsIn } from './examples.ts'

/** Returns the commands in a section of a page of docs/, without their output. */
export async function commandsIn(page: string, section: string): Promise<string[]> {
  return (await stepsIn(page, section)).map(({ command }) => command)
}
