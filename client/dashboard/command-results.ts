// Results that a command prints as JSON and the page reads. Both import them, so the compiler notices a renamed field.

export interface PurgeKey {
  readonly name: string
  readonly key: string
  readonly url: string
  readonly untilAt: number
}
