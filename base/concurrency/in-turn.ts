// Tries several servers or endpoints in order, until one answers.

export interface TurnRules {
  /** Whether to try the next party after this error. Any other error is thrown immediately. */
  readonly isPassedOver: (error: unknown) => boolean
  /** Error thrown if there are no parties. */
  readonly nobody: Error
  /** Whether an error is uninformative, and so must not replace an earlier one. */
  readonly saysLittle?: (error: unknown) => boolean
}

/** Tries the parties in order. Throws the last error if all fail. */
export async function inTurn<Party, Answer>(
  parties: Iterable<Party>,
  ask: (party: Party) => Promise<Answer>,
  { isPassedOver, nobody, saysLittle = () => false }: TurnRules,
): Promise<Answer> {
  const errors: unknown[] = []
  for (const party of parties) {
    try {
      return await ask(party)
    } catch (error) {
      if (!isPassedOver(error)) throw error
      errors.push(error)
    }
  }
  throw errors.findLast(error => !saysLittle(error)) ?? errors.at(-1) ?? nobody
}
