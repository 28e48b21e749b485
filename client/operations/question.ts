// What an operation asks before it goes on. A terminal prints a question, and the dashboard draws it.

/** Amounts are decimal strings in ETH or INXT, rounded for display. */
export interface CostQuestion {
  readonly kind: 'cost'
  readonly expenses: readonly Readonly<Record<'what' | 'gas' | 'eth' | 'inxt', string>>[]
  /** Maximum ETH spent on gas, unless `gweiMax` is given. */
  readonly ethMax: string
  /** The highest price of the gas that cannot be estimated yet. */
  readonly gweiMax: string | undefined
  readonly payer: string
  readonly balance: { readonly eth: string; readonly inxt: string | undefined }
}

export interface ConsentQuestion {
  readonly kind: 'consent'
  /** Paragraphs that say what will happen. */
  readonly details?: readonly string[]
  readonly text: string
  /** Whether consenting weakens a site's protection. */
  readonly weakens?: boolean
  /** Whether only a person can agree, so that `--yes` does not. */
  readonly needsPerson?: boolean
}

export type Question = CostQuestion | ConsentQuestion

/** Resolves with true for yes. */
export type Ask<Asked = Question> = (question: Asked) => Promise<boolean>

export interface AsksFirst {
  /** Called before a doubtful change that can be undone, such as unpublishing. Without it, the answer is yes. */
  readonly askFirst?: Ask<ConsentQuestion> | undefined
}
