/** Wrappers that give native form controls the same attributes throughout the web UI. */
import type { ComponentChildren } from 'preact'
import { useId } from 'preact/hooks'

export interface WithChildren {
  readonly children?: ComponentChildren
}

/** Attributes that prevent the browser from sending typed text to spell-check, translation and autofill services. */
export const PRIVATE = { autocomplete: 'off', autocapitalize: 'off', spellcheck: false, translate: false } as const

interface ButtonProps extends WithChildren {
  /** If omitted, the button submits its form. */
  readonly onClick?: () => void
  readonly look?: 'main' | 'link'
  readonly label?: string
  /** The keyboard shortcut that activates the button. */
  readonly shortcut?: string
  readonly isBusy?: boolean
}

export function Button({ onClick, look, label, shortcut, isBusy, children }: ButtonProps) {
  return (
    <button
      type={onClick ? 'button' : 'submit'}
      class={look}
      onClick={onClick}
      aria-label={label}
      aria-keyshortcuts={shortcut}
      aria-disabled={isBusy}
    >
      {children}
    </button>
  )
}

export function Form({ onSubmit, look = 'stack', children }: WithChildren & { onSubmit: () => void; look?: string }) {
  return (
    <form
      class={look}
      onSubmit={(event) => {
        event.preventDefault()
        onSubmit()
      }}
    >
      {children}
    </form>
  )
}

interface Control<Value> {
  readonly label: string
  readonly value: Value
  readonly onChange: (value: Value) => void
}

interface FieldProps extends Control<string> {
  readonly hint?: string | undefined
  readonly isOptional?: boolean
  readonly isSecret?: boolean
  /** The `autocomplete` value, which tells a password manager what it may fill in. */
  readonly fill?: 'username' | 'current-password' | 'new-password' | 'off'
}

export function Field({ label, value, onChange, hint, isOptional, isSecret, fill = 'off' }: FieldProps) {
  const id = useId()
  return (
    <div class="field">
      <label for={id}>{label}</label>
      <input
        {...PRIVATE}
        // Use `type="password"` only for sign-in passwords, because the browser offers to save anything typed into such
        // a field.
        {...(fill.endsWith('password') ? { type: 'password' } : { type: 'text' })}
        class={isSecret ? 'masked' : undefined}
        id={id}
        autocomplete={fill}
        required={!isOptional}
        value={value}
        aria-describedby={hint && `${id}-hint`}
        onInput={(event) => onChange(event.currentTarget.value)}
      />
      {hint && <small id={`${id}-hint`}>{hint}</small>}
    </div>
  )
}

export function Search({ label, value, onChange }: Control<string>) {
  return (
    <input
      {...PRIVATE}
      class="search"
      aria-label={label}
      placeholder={label}
      aria-keyshortcuts="/"
      value={value}
      onInput={(event) => onChange(event.currentTarget.value)}
    />
  )
}

export function Select<Value extends string>({
  label,
  value,
  onChange,
  options,
}: Control<Value> & { options: readonly Value[] }) {
  const id = useId()
  return (
    <div class="field">
      <label for={id}>{label}</label>
      <select id={id} value={value} onChange={(event) => onChange(event.currentTarget.value as Value)}>
        {options.map((one) => (
          <option key={one}>{one}</option>
        ))}
      </select>
    </div>
  )
}

/** A segmented control: a row of buttons with one selected. */
export function Choice<Value>({
  label,
  value,
  onChange,
  options,
}: Control<Value> & { options: readonly (readonly [Value, ComponentChildren])[] }) {
  return (
    <div class="choice" role="group" aria-label={label}>
      {options.map(([one, text]) => (
        <button type="button" aria-pressed={one === value} onClick={() => onChange(one)}>
          {text}
        </button>
      ))}
    </div>
  )
}
