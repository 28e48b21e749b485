// Asks one party after the other, until one answers.

export interface TurnRules {
  /** Any other error ends the round at once. */
  readonly isPassedOver: (error: unknown) => boolean
  /** Is thrown if there is nobody to ask. */
  readonly nobody: Error
  /** Such an error does not replace an earlier one that says more. */
  readonly saysLittle?: (error: unknown) => boolean
}

/** Throws the last error if all parties are passed over. */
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
