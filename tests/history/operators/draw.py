"""Draws histories with a state machine of Hypothesis. A history is a list of [step, arguments].

The machine only records its steps, and they are played afterwards. Real processes never do the same thing twice, which
Hypothesis would report as an error. This way a seed gives one history, with one version of Hypothesis.
"""

import hypothesis
from hypothesis import configuration, stateful, strategies

from history.operators.play import STEPS
from rig import ROOT

configuration.set_hypothesis_home_dir(str(ROOT / "build/hypothesis"))  # or it writes to the working directory

LENGTH = 16  # steps
CANDIDATES = 30  # Hypothesis begins with simple examples, and we take its most varied one

# These steps would do nothing without one of those before them.
FOLLOWS = {
    "repair": {"stop_member", "cut_off_member", "inject_liar", "run_mutant"},
    "clear_liars": {"inject_liar"},
}


def strategy_for(choices):
    if isinstance(choices, dict):
        optional = {name: strategies.sampled_from([None, *values]) for name, values in choices.items()}
        return strategies.fixed_dictionaries(optional).map(lambda drawn: {n: v for n, v in drawn.items() if v})
    if isinstance(choices, set):
        return strategies.lists(strategies.sampled_from(sorted(choices)), max_size=3, unique=True)
    return strategies.sampled_from(choices)


def rule_for(name):
    arguments = strategies.fixed_dictionaries({key: strategy_for(one) for key, one in STEPS[name].choices.items()})

    def record(machine, arguments):
        machine.history.append([name, arguments])

    def is_useful(machine):
        return name not in FOLLOWS or any(earlier in FOLLOWS[name] for earlier, _ in machine.history)

    record.__name__ = name
    if name == "create_group":
        return stateful.initialize(arguments=arguments)(record)
    return stateful.precondition(is_useful)(stateful.rule(arguments=arguments)(record))


def draw_history(seed):
    histories = []

    class Operator(stateful.RuleBasedStateMachine):
        def __init__(self):
            super().__init__()
            self.history = []
            histories.append(self.history)

    for name, step in STEPS.items():
        for copy in range(step.weight or 1):
            setattr(Operator, f"{name}_{copy}", rule_for(name))

    settings = hypothesis.settings(
        max_examples=CANDIDATES,
        stateful_step_count=LENGTH,
        database=None,
        deadline=None,
        suppress_health_check=list(hypothesis.HealthCheck),
    )
    stateful.run_state_machine_as_test(hypothesis.seed(seed)(Operator), settings=settings)
    return max(histories, key=lambda history: len(set(map(repr, history))))
