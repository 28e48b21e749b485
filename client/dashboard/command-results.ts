// Results that a command prints as JSON and the page reads. Both import them, so the compiler notices a renamed field.

export interface StoredValue {
  readonly name: string
  readonly key: string
  /** Null unless the value is UTF-8. */
  readonly text: string | null
  readonly base64: string
}

export interface RedisAccess {
  readonly name: string
  /** The passwords expire at this time (ISO 8601). */
  readonly until: string
  readonly urls: readonly string[]
}

export interface ListedDeployKey {
  readonly address: string
  readonly ethWei: string
  readonly scopes: readonly string[]
}

export interface PurgeKey {
  readonly name: string
  readonly key: string
  readonly url: string
  readonly untilAt: number
}
