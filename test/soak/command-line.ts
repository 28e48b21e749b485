// What the commands of the soak test and the chaos tests share.

export function wholeNumber(option: string, text: string): number {
  if (!/^\d+$/.test(text)) throw new Error(`--${option} must be a whole number.`)
  return Number(text)
}

/** Prints the summary or the error, and ends the process with whatever a violation has interrupted. */
export async function exitAfter(run: () => Promise<string>): Promise<never> {
  try {
    console.log(await run())
  } catch (error) {
    console.log((error as Error).message)
    process.exit(1)
  }
  process.exit(0)
}
