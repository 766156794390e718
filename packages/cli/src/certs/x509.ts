/**
 * Loads `@peculiar/x509` without leaving global state. Its dependency injection library needs the metadata functions on
 * `Reflect` only while it loads. They are removed afterwards, because a program that embeds Ferrite may later load the
 * real polyfill, which keeps existing functions.
 */
import { removeMetadataFunctions } from "./reflect-metadata.ts";

export * from "@peculiar/x509";

removeMetadataFunctions();
