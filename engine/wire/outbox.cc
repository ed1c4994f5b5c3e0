#include "engine/wire/outbox.h"

#include <utility>

namespace cachalot {

Outbox::Outbox() = default;
Outbox::Outbox(const Outbox& other) = default;
Outbox& Outbox::operator=(const Outbox& other) = default;
Outbox::Outbox(Outbox&& other) noexcept = default;
Outbox& Outbox::operator=(Outbox&& other) noexcept = default;
Outbox::~Outbox() = default;

void Outbox::Send(Outgoing outgoing) { sends.push_back(std::move(outgoing)); }

}  // namespace cachalot
