export function traffic(): { readonly requests: number; readonly bytes: number }
