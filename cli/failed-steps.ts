// Holds back the failed steps of a command until its outcome is known. Another attempt or edge may still succeed.

type PrintStep = (hasCommandFailed: boolean) => void

const failed = new Map<string, PrintStep>()

export function holdFailedStep(title: string, print: PrintStep): void {
  failed.set(title, print)
}

export function printFailedSteps(hasCommandFailed: boolean): void {
  for (const print of failed.values()) print(hasCommandFailed)
  failed.clear()
}
