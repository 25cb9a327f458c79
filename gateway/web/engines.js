// Looks up the consensus engines' descriptors, which engines_json() in gateway/dashboard/page.cpp writes into the page.
import { byId } from "dashboard/dom.js";

export const ENGINES = JSON.parse(byId("engines").textContent);

// A recording may come from a program that has more engines than this one.
export const engineOf = ({ engine }) =>
  ENGINES.find(({ name }) => name === engine) ?? {
    name: engine,
    title: engine,
    viewWord: "view",
    leaderWord: "leader",
    quorumWord: "quorum",
    electsLeader: true,
  };

// The engine to which the action "engine" moves the group.
export const nextEngineOf = (group) => ENGINES[(ENGINES.indexOf(engineOf(group)) + 1) % ENGINES.length];
