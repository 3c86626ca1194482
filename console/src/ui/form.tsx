import { useState } from 'preact/hooks';
import { Field } from './basics';

/** Holds the text values of a form, and renders the inputs that edit them. */
export function useForm<Name extends string>(initial: Record<Name, string>) {
  const [values, setValues] = useState(initial);
  const bind = (name: Name) => ({
    value: values[name],
    onInput: ({ currentTarget: { value } }: { currentTarget: { value: string } }) => setValues((before) => ({ ...before, [name]: value })),
  });
  return {
    values,
    input: (name: Name, label: string, hint?: string) => (
      <Field label={label} hint={hint}><input spellcheck={false} autocomplete="off" {...bind(name)} /></Field>
    ),
    select: (name: Name, label: string, options: string[], hint?: string) => (
      <Field label={label} hint={hint}>
        <select {...bind(name)}>{options.map((option) => <option key={option}>{option}</option>)}</select>
      </Field>
    ),
  };
}

/** Splits a comma-separated list. */
export const listOf = (text: string): string[] => text.split(',').map((item) => item.trim()).filter(Boolean);
