// The checkbox that overrides the smoke test of a rule or an origin, and what it adds to an operation and its command.

type Values = Readonly<Record<string, string | undefined>>

export const skipTrialField = {
  name: 'skip-trial',
  label: 'Keep the change even if it breaks pages that worked',
}

export const skipTrialInput = (values: Values) => (values['skip-trial'] ? { skipTrial: true } : {})
export const skipTrialOption = (values: Values) => (values['skip-trial'] ? { 'skip-trial': true } : {})
